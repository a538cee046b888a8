// Member 1 of four seals "rock" for the holders 1 to 3. The stored secret of member i is 32 bytes of i+1. Never change these values.
export const ID = '9da37584e9b32a8e3cefe7c7ed7e8ab1e5ca888f1953d0309dfb218793224023';

export const SEALED = {
  secretKey: 'dd6ca1cbb2a9e1ae43879d92f533e03929515ed0524768789f2e7bcf446a913d',
  publicKey: '57c84529580a83dc89ea7405bdb6555255d7935fd5284ed2569279ad671cbc4c',
  salt: '4793d438eb5dcf65fae9fd5b04cf6ea1642789fd320360478130b3865350e8df',
  box: [
    'f3669e0d7cedbaa4b0b3a8016a04a1e7d15aa03a34d40180a6dbc1149fc39c71',
    '1ea332568100c1cfd66f7df0accac97f863d27009aa569093aa43d6122055c7e',
    '2f6fdc14957634a77d333d88714fd521c787e7fec67059ba4dea9ecaf69ebd85',
    '99678da66730c24420ad23382feef73addbd3dee9ee16c485f975bc05f17dd47',
  ],
  textDigest: '0bc0a3b160a570092e570d8da987effa75e9978c57c5233436dbcc6921a0afe7',
};
