// Rules that read and write nothing. Their commands are still ordered, recorded, applied and signed.

export default {
  name: 'bank',
  transact: () => undefined,
};
