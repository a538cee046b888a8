/** `quorumcast/screens/fr`. `texts/english.ts` has the originals, and says why some are worded as they are. */

import type { Texts } from './texts/english.ts';
import { capitalized, FEW_MAX, formOf, listIn, type People, YOU } from './texts/grammar.ts';
import { type Language, languageOf } from './texts/language.ts';

const list = (people: People): string => listIn('fr', people, 'vous');
const few = (people: People): string => (people.length > FEW_MAX ? `${people.length} joueurs` : list(people));
/** Zero takes the singular. */
const counted = (count: number, one: string, other = `${one}s`): string =>
  `${count} ${count < 2 ? one : other}`;
/** "de" or "que" before `words`, shortened before a vowel. */
const elided = (word: string, words: string): string =>
  /^\u2068?[aeiou]/i.test(words.normalize('NFD')) ? `${word.slice(0, -1)}’${words}` : `${word} ${words}`;
const of = (words: string): string => elided('de', words);
const that = (words: string): string => elided('que', words);
const seatsOf = (people: People): string =>
  `${formOf(people.length, 'la place', 'les places')} ${of(list(people))}`;
const pagesOf = (people: People): string =>
  `${formOf(people.length, 'La page', 'Les pages')} ${of(list(people))}`;
const have = (people: People): string => (people.includes(YOU) ? 'avez' : formOf(people.length, 'a', 'ont'));
const seem = (count: number): string => formOf(count, 'semble', 'semblent');
const check = (people: People): string => formOf(people.length, 'vérifie', 'vérifient');
const awaiting = (people: People): string =>
  people.length === 1 && people[0] === YOU ? 'On vous attend' : `On attend ${few(people)}`;
const seat = (owner: string): string => (owner === YOU ? 'votre place' : `la place ${of(owner)}`);
const same = (isLong: boolean): string => (isLong ? 'Même code' : 'Mêmes chiffres');
const said = (people: People, digits: string): string =>
  `${list(people)} ${formOf(people.length, 'a', 'ont chacun')} dit «\u00a0identique\u00a0» pour ${digits}`;
const read = (people: People): string =>
  `${list(people)}, qui ne ${formOf(people.length, 'peut', 'peuvent')} pas avoir ces chiffres, ${formOf(people.length, 'lit', 'lisent')} ce code long`;
const ASK_FOR_NEW =
  'demandez à un joueur d’appuyer sur «\u00a0Ouvrir une nouvelle table\u00a0» et de vous envoyer le nouveau lien. La nouvelle table garde les victoires.';
const RETURN = 'Qui a seulement fermé la page peut revenir par le lien, sur le même appareil.';

/** The screens in French, for `language` of `mountTable`. No native speaker has checked them. */
export const fr: Language = languageOf({
  locale: 'fr',
  space: ' ',
  comma: ', ',
  list,

  openTable: 'Ouvrir une table',
  returnToTable: 'Retourner à votre table',
  opening: 'Ouverture de la table…',
  oneMoment: 'Un instant…',
  tryAgain: 'Réessayer',
  newGame: 'Commencer un nouveau jeu',
  about: 'Règles, code et lien',
  details: 'Détails pour l’auteur de ce jeu',
  ownTab: 'Ouvrir le jeu dans son propre onglet',
  pasteLink: 'Ou collez ce lien dans un nouvel onglet',
  noStorageInFrame: 'À l’intérieur de ce site, le navigateur bloque le stockage dont le jeu a besoin.',
  insecure: 'Ce jeu ne fonctionne qu’à une adresse qui commence par https://. Demandez un tel lien.',
  insecurePortal: 'Le site qui entoure ce jeu n’utilise pas HTTPS, le jeu ne peut donc pas y fonctionner.',
  noWebAssembly:
    'Ce jeu a besoin de WebAssembly, que ce navigateur ou la Content-Security-Policy de ce site interdit.',
  tooOld:
    'Il manque à ce navigateur des fonctions dont le jeu a besoin. Mettez-le à jour, ou utilisez-en un autre.',
  useOtherBrowser:
    'Pour revenir à cette table, ouvrez son lien dans un autre navigateur et demandez votre place.',
  removedByHost: 'L’hôte vous a retiré de cette table.',
  askAgain: 'Redemander une place',
  pageClosed: 'Cette page a fermé sa table.',
  reloadClosed: 'Cette page a fermé sa table. Rechargez-la.',
  storageBlocked:
    'Ce navigateur bloque le stockage dont le jeu a besoin. Autorisez ses cookies et données de site, ou quittez la fenêtre privée.',
  storageFull:
    'Ce navigateur n’a plus de place pour enregistrer le jeu. Libérez de l’espace sur cet appareil, puis réessayez.',
  storageLater: 'Une version plus récente du jeu a enregistré cette table. Rechargez la page.',
  unsaved: 'Ce navigateur n’a pas pu enregistrer le jeu. Rechargez la page.',
  browserRefused: 'Ce navigateur a refusé. Réessayez, ou rechargez la page.',
  storageDamaged: 'Ce que ce navigateur a enregistré du jeu est endommagé ou périmé.',
  fault: 'Le jeu a rencontré une erreur sur cette page. Si cela se reproduit, prévenez son auteur.',
  otherTab: 'Cette table est ouverte dans un autre onglet. Jouez-y, ou fermez-le.',
  unverified: 'Cette partie ne peut pas continuer, car une autre page a envoyé quelque chose de faux.',
  linkDamaged: 'Ce lien est endommagé ou incomplet. Demandez le lien entier à l’hôte.',
  linkExposed:
    'Ce lien est endommagé ou incomplet. Il a peut-être montré son secret au serveur\u00a0: demandez une nouvelle invitation à l’hôte.',
  linkLater: 'Ce lien vient d’une version plus récente. Rechargez cette page.',
  invalidName: 'Un nom a de 1 à 32 caractères, dont aucun invisible.',
  nameTaken: 'Quelqu’un est déjà là sous ce nom, ou sous un nom qui lui ressemble. Choisissez-en un autre.',
  tableFull: 'Toutes les places sont prises. Réessayez quand quelqu’un sera parti.',
  seatLost: 'Les autres ont libéré votre place, ou l’ont donnée à un autre appareil.',
  cancelled: 'L’hôte a fermé cette table. Demandez un nouveau lien.',
  declined:
    'Vous avez dit non à ces joueurs, les autres attendent donc peut-être. Appuyez sur «\u00a0Réessayer\u00a0» pour revoir la question, ou sur «\u00a0Quitter\u00a0».',
  invalidList: 'La page de l’hôte a envoyé une fausse liste de joueurs. Demandez un nouveau lien.',
  started: 'Cette table a déjà commencé.',
  tooFewToStart: 'Il y a trop peu de joueurs pour commencer.',

  otherRules:
    'Cette table a d’autres règles que cette page. Rechargez la page, ou ouvrez une nouvelle table.',
  tooManySeats: (max) => `Cette table a plus de ${counted(max, 'place')}.`,
  seemsOtherRules:
    'Cette table semble avoir d’autres règles que cette page. Rechargez la page, ou commencez un nouveau jeu.',
  seatIsHeld:
    'Vous avez une place ici, et fermer la page ne la libère pas. Les autres ont peut-être besoin que vous appuyiez sur «\u00a0Quitter\u00a0».',
  gameIsStuck:
    'La partie en cours a besoin de tout le monde, elle ne peut donc pas se terminer. Vous pouvez ouvrir une nouvelle table, avec les victoires.',
  isAsking: 'Cette page demande une place.',
  cannotPlay:
    'Si on vous laisse entrer, vous ne pourrez pas jouer, et les autres devront peut-être attendre que vous appuyiez sur «\u00a0Quitter\u00a0».',
  askAnyway: 'Demander une place quand même',

  copy: 'Copier',
  copied: 'Copié',
  copyByHand: 'Cette page n’a pas le droit de copier. Copiez le lien à la main.',
  qrCode: 'Code QR du lien',
  localLink: 'Ce lien ne fonctionne que sur cet ordinateur',
  shareLink: 'À partager seulement avec les joueurs',
  keepTab:
    'Gardez cet onglet ouvert. Le lien ouvre le jeu hors de ce site, où votre propre place peut être inconnue.',
  anotherTab: 'Ouvrir un onglet pour un autre joueur',
  connecting: 'Connexion au relais…',
  noRelay: 'Aucun relais ne répond. Cette page continue d’essayer.',
  relaysDown: (down, all) =>
    `${down} relais sur ${all} ${formOf(down, 'est', 'sont')} en panne. Un seul suffit pour jouer.`,
  refusesToConnect: 'Ce navigateur refuse de se connecter',
  untrusted:
    'Il ne fait pas confiance au certificat de l’ordinateur qui héberge le jeu. Sur un iPhone ou un iPad\u00a0:',
  download: {
    before: 'Dans Safari, ',
    link: 'téléchargez le certificat',
    after: ', puis appuyez sur «\u00a0Autoriser\u00a0».',
  },
  installProfile: 'Ouvrez Réglages › Profil téléchargé, puis appuyez sur «\u00a0Installer\u00a0».',
  trustProfile:
    'Dans Réglages › Général › Informations › Réglages des certificats, activez «\u00a0Local game\u00a0».',
  comeBack: 'Revenez, et rechargez cette page.',
  certificateRisk:
    'Sur les autres appareils, importez-le comme autorité de certification. Ne le faites que si vous faites confiance à ce réseau et au propriétaire de cet ordinateur\u00a0: un faux certificat permettrait à son auteur de se faire passer pour n’importe quel site. Après le jeu, supprimez-le dans Réglages › Général › VPN et gestion de l’appareil.',
  reload: 'Recharger',

  noteHost: 'hôte',
  noteYou: 'vous',
  noteAway: 'hors ligne',
  noteLeft: 'a quitté',
  noteChecking: 'vérifie le code',
  noteDeclined: 'semble avoir dit non',
  noteLeaving: 's’en va',
  noteSitsOut: 'en pause',
  noteReady: 'va jouer',
  noteNoSeat: 'sans place',
  noteAnew: 'repart de zéro',

  yourName: 'Votre nom',
  sitDown: 'Prendre place',
  looking: 'Recherche de la table…',
  loading: 'Chargement du reste du jeu…',
  notLoaded:
    'Une partie de cette page n’a pas été chargée, et vous ne pouvez pas jouer sans elle. Vérifiez votre connexion et réessayez.',
  nameKeeps: (wins) => `Avec le même nom, vous gardez vos victoires\u00a0: ${wins}.`,
  playedHere: 'Vous avez déjà joué ici\u00a0? Avec le même nom, vous gardez vos victoires.',
  atTable: 'À la table',
  startWhenAll: 'Commencez quand tout le monde est là.',
  waitingForStart: 'On attend que l’hôte commence.',
  waitingForMore: (count) => `Il manque encore au moins ${counted(count, 'joueur')}.`,
  askingHost: 'Demande d’une place à l’hôte…',
  roomIsFull: 'Trop de connexions utilisent ce lien, donc personne d’autre ne peut entrer.',
  sendNewLink: 'Ouvrez une nouvelle table, et n’envoyez son lien qu’à vos joueurs.',
  askForNewLink: 'Demandez un nouveau lien à l’hôte.',
  hostIsSilent: 'L’hôte ne répond pas.',
  nobodyAnswers: 'Personne ne répond. Demandez aux joueurs de rouvrir ce lien et de le garder ouvert.',
  askHostToReturn: 'Demandez à l’hôte de revenir sur cette page et de la garder ouverte.',
  earlierWins: (wins) => `Victoires d’une table précédente\u00a0: ${wins}.`,
  nameKeepsThem: 'On les garde avec le même nom.',
  hostMustStay: 'Gardez cette page ouverte, sinon personne ne peut prendre place.',
  start: 'Commencer',
  removeSomebody: 'Retirer quelqu’un',
  remove: (name) => `Retirer ${name}`,

  checkFirst: 'Vérifiez avant de jouer',
  tableChanged: 'La table a changé',
  makingDigits: 'Création de six chiffres…',
  noDigits: 'Il n’y a pas de chiffres, ce qui est inhabituel.',
  heldUpBy: (people) => `Ils semblent retardés par ${few(people)}.`,
  sayNone: 'Dites «\u00a0Je n’en ai pas\u00a0».',
  compareLong: 'Comparer le code long',
  somebodyHasNone: 'Quelqu’un n’a pas de chiffres',
  backToDigits: 'Revenir aux chiffres',
  renewed:
    'Vous avez créé de nouveaux chiffres. Un «\u00a0identique\u00a0» dit pour les précédents ne compte pas.',
  unread:
    'Si vous n’avez pas lu à voix haute exactement ces chiffres, faites-le maintenant. Un «\u00a0identique\u00a0» dit pour un autre code ne compte pas.',
  askAtStart: (digits) =>
    `L’un de vous lit ceci à voix haute. N’appuyez sur «\u00a0Oui\u00a0» que lorsque toutes les personnes de la liste ont dit «\u00a0identique\u00a0» pour ${digits}. Si quelqu’un a d’autres chiffres, appuyez sur «\u00a0Non\u00a0». Si quelqu’un n’en a pas, tout le monde compare le code long.`,
  askOtherDevice: (digits) =>
    `Appuyez sur «\u00a0Oui\u00a0» seulement si votre autre appareil a affiché ${digits}.`,
  askWitnesses: (people, digits) =>
    `Appuyez sur «\u00a0Oui\u00a0» seulement si ${said(people, digits)}. En cas de doute, redemandez.`,
  askOutsiders: (people) => `Appuyez sur «\u00a0Oui\u00a0» seulement si ${read(people)}\u00a0:`,
  askBoth: (witnesses, digits, outsiders) =>
    `Appuyez sur «\u00a0Oui\u00a0» seulement si ${said(witnesses, digits)}, et si en plus ${read(outsiders)}\u00a0:`,
  askLong: 'Demandez à toutes les personnes de la liste\u00a0: voient-elles toutes ce code long\u00a0?',
  allMustAnswer:
    'Toutes les personnes de la liste doivent répondre. Ne comparez rien tant que quelqu’un est parti ou ne répond pas. Si quelqu’un est parti pour de bon, il vous faut une nouvelle table.',
  mayLeaveOut: (max) =>
    `Une exception\u00a0: vous pouvez laisser de côté ${formOf(max, 'un seul joueur qui est parti ou ne répond', `jusqu’à ${max} joueurs qui sont partis ou ne répondent`)} pas.`,
  knowOthers: (count) =>
    formOf(
      count,
      'L’autre joueur est-il une personne que vous connaissez\u00a0?',
      `Chacun des ${count} autres est-il une personne différente, que vous connaissez\u00a0?`,
    ),
  unanimousSafety:
    'Personne ne peut truquer cette table, mais n’importe quel joueur peut à lui seul bloquer la partie\u00a0: un perdant peut retenir le résultat, ou ne jamais jouer. Les tours n’ont pas de limite de temps.',
  safety: (liars) =>
    `Cette table résiste à ${counted(liars, 'joueur')} qui ${formOf(liars, 'triche ou est absent', 'trichent ou sont absents')}, mais ${liars + 1} ensemble pourraient truquer ou bloquer la partie.`,
  yesPlay: 'Oui aux deux\u00a0: jouer',
  yesGoOn: 'Oui aux deux\u00a0: continuer',
  yesConsent: 'Oui\u00a0: continuer',
  no: 'Non',
  refuseList: 'Refuser cette liste',
  uncheckable: 'Cette liste ne peut pas être vérifiée',
  alone: 'Il n’y a que vous dessus, donc personne ne peut la confirmer, et elle peut être falsifiée.',
  nowAllNeeded: 'Désormais, tout le monde est nécessaire.',
  nowOutvoted:
    'Désormais, tout le monde n’est plus nécessaire, les autres peuvent donc vous mettre en minorité.',
  nowFewerCheats: 'Désormais, il suffit de moins de tricheurs pour truquer la partie.',
  goOnWith: (people) => `Continuer avec ${people.length > FEW_MAX ? 'ces ' : ''}${few(people)}\u00a0?`,
  othersCanJoin: 'D’autres peuvent encore vous rejoindre.',
  longCodeFold: 'Le code long, si quelqu’un le demande',
  areChecking: (people) => `${few(people)} ${check(people)} la liste des joueurs.`,
  mayBeChecking: (people) => `${few(people)} ${check(people)} peut-être la liste des joueurs.`,
  answerNone:
    'Si vous entendez des chiffres, dites «\u00a0Je n’en ai pas\u00a0» et comparez ce code long\u00a0:',
  answerSame: 'Dites «\u00a0identique\u00a0» seulement pour ces chiffres\u00a0:',
  gamesCounted: (games) => `Cette table a compté ${counted(games, 'partie')}.`,
  wins: (wins) => `Victoires\u00a0: ${wins}.`,
  noWins: 'Victoires\u00a0: aucune.',
  goOnAs: (name) => `Vous continuez sous le nom ${name}, et gardez ces victoires.`,
  madeUp:
    'Si vous savez que personne n’a encore joué, quelqu’un a inventé cela\u00a0: appuyez sur «\u00a0Non\u00a0».',
  winsMatch: 'Elles correspondent au dernier classement sur cet appareil.',
  winsMatchEarlier: 'Elles correspondent au dernier classement sur cet appareil avec d’autres règles.',
  winsDiffer: 'Elles diffèrent du dernier classement sur cet appareil.',
  winsUnknown: 'Cet appareil ne les a pas comptées.',
  carryHeading: 'Valeurs des parties précédentes',
  carryMatches: 'Ces valeurs des parties précédentes correspondent aux dernières sur cet appareil\u00a0:',
  carryDiffers: 'Elles diffèrent des dernières sur cet appareil.',
  carryUnknown: 'Cet appareil ne les a pas comptées.',
  carryUnvouched: 'Un seul joueur a pu les inventer.',
  carryAsk: 'Ne les acceptez que si vous vous en souvenez, ou si deux autres joueurs les confirment.',
  carryOfTable: 'Pour toute la table',
  carryDropped:
    'À votre dernière table, des valeurs comme les jetons passaient d’une partie à l’autre. Ici, tout le monde repart de zéro. Pour les garder, appuyez sur «\u00a0Non\u00a0».',
  carrySuperseded:
    'Cet appareil a joué depuis à une autre table, où des valeurs comme les jetons étaient différentes.',
  carryReturn: 'Ne continuez ici que si vous voulez revenir à celles-ci\u00a0:',
  yesAnew: 'Oui aux deux\u00a0: repartir de zéro',
  yesCarry: 'Oui\u00a0: continuer avec ces valeurs',
  acceptCarry: 'Je sais que ces valeurs sont justes',
  beginAnew: 'Repartir de zéro à une autre table',
  resembles: (name) =>
    `Un nom ne fait que ressembler à celui ${of(name)}, et repartirait de zéro. Son joueur doit prendre exactement ce nom, ou un nom bien différent.`,

  waitingForSeat: 'En attente d’une place',
  noSeat: 'Pas de place',
  readDigits: (digits) =>
    `Lisez ${digits} à la table une seule fois, et notez qui dit «\u00a0identique\u00a0».`,
  readLong: 'Lisez ce code long à la table\u00a0:',
  mayRenew:
    'La table ou votre nom semble avoir changé, donc tout le monde n’a peut-être pas de chiffres pour vous. Si on vient de laisser entrer quelqu’un, attendez que cette personne ait appuyé sur «\u00a0Oui\u00a0».',
  renew: 'Créer de nouveaux chiffres',
  compareAnyway: 'Si tout le monde est là, comparez un code',
  compareAfterAll: 'Si les joueurs vous acceptent finalement, comparez un code',
  otherName: 'Utiliser un autre nom',
  seatBetweenGames:
    'Quand les joueurs auront accepté votre entrée, vous recevrez votre place entre deux parties. D’ici là, cette page ne change pas\u00a0: gardez-la ouverte.',
  seemsFull: (seats) =>
    `Toutes les places (${seats}) semblent prises, vous n’en aurez donc une que lorsque quelqu’un sera parti.`,
  someSaidNo: (needed, all, refusals) =>
    `Il faut que ${needed} des ${all} joueurs vous laissent entrer, et ${refusals} ${seem(refusals)} avoir dit non.`,
  waitForAbsent: 'Si un autre est absent, vous devez l’attendre.',
  refused:
    'Les joueurs semblent avoir dit non, vous n’aurez donc pas de place. Vous pouvez appuyer sur «\u00a0Quitter\u00a0». S’ils vous disent le contraire, gardez cette page ouverte\u00a0: qui a dit non par erreur peut revenir sur sa décision.',
  declinedSeat:
    'Vous avez dit non à une liste où vous aviez une place, les autres attendent donc peut-être. Rechargez cette page pour revoir la question, ou appuyez sur «\u00a0Quitter\u00a0».',
  seemsEnded: 'Cette table semble terminée\u00a0: tout le monde est parti. Demandez un nouveau lien.',
  nameHasSeat: (needsOldDevice) =>
    `Un joueur de ce nom semble avoir une place. Si c’est vous, vous la récupérez avec vos victoires${needsOldDevice ? ', une fois que votre ancien appareil aura aussi accepté' : ''}. Sinon, utilisez un autre nom.`,
  oldDeviceIsSilent: `Cette table a besoin de tout le monde, votre ancien appareil doit donc laisser entrer celui-ci, et il n’a pas créé de chiffres. Ouvrez-y aussi le lien. S’il y est ouvert, comparez le code long. Si l’appareil est perdu, ${ASK_FOR_NEW}`,
  noDigitsFrom: (people) =>
    `Aucun chiffre ne vient ${of(few(people))}. Si tout le monde est là, comparez le code long. Sinon, personne n’entre avant le retour des absents. S’ils sont partis pour de bon, ${ASK_FOR_NEW}`,

  manyWouldJoin: (count) => `${count} personnes veulent vous rejoindre`,
  wouldJoin: (name) => `${name} veut vous rejoindre`,
  deviceWouldJoin: (owner) => `Un autre appareil demande ${seat(owner)}`,
  asksToJoin: (name) => `${name} demande à vous rejoindre.`,
  deviceAsks: (owner) => `Un autre appareil demande ${seat(owner)}.`,
  hearLong: (name) => `Est-ce ${that(name)} lit ce code long\u00a0?`,
  hearDigits: (name) => `Si vous entendez ${name} lire ces chiffres, dites «\u00a0identique\u00a0».`,
  notYourDevice: (isLong) =>
    `Si ce n’est pas votre propre nouvel appareil, dites-le, et ne lisez pas ${isLong ? 'ce code' : 'ces chiffres'} à voix haute.`,
  letIn: (name, isLong) => `${same(isLong)}\u00a0: laisser entrer ${name}`,
  giveSeat: (owner, isLong) => `${same(isLong)}\u00a0: lui donner ${seat(owner)}`,
  refuse: (name) => `Non\u00a0: refuser ${name}`,
  refuseDevice: 'Non\u00a0: refuser cet appareil',
  refusedByYou: 'Personnes que vous avez refusées',
  refusedByOthers: 'Personnes que d’autres semblent avoir refusées',
  undoRefusal: (name) => `Retirer le non à ${name}`,
  seatInUse: 'L’ancien appareil semble encore connecté.',
  takesWins: (wins) => `Ce nom reprend ${counted(wins, 'victoire')} d’un ancien joueur.`,
  takesCarry: 'Ce nom reprend ce qu’un ancien joueur avait dans le jeu.',
  takesNoCarry: (people) => `Ce nom repart de zéro, et ne reprend rien ${of(few(people))}.`,
  oldDeviceNeeded:
    'Cette table a besoin de tout le monde, l’ancien appareil doit donc revenir et accepter. S’il est perdu, ouvrez une nouvelle table.',
  nobodyIn: (people) =>
    `Personne ne peut entrer tant ${that(few(people))} ${formOf(people.length, 'est', 'sont')} hors ligne.`,
  seatsTaken: (seats) => formOf(seats, 'La seule place est prise.', `Les ${seats} places sont prises.`),
  saidNo: (people) => `${few(people)} ${seem(people.length)} avoir dit non.`,
  tooFewToAgree: 'Dans ce cas, il reste trop peu de joueurs pour accepter.',
  agreed: (count, needed) =>
    `${count} des ${needed} joueurs nécessaires ${formOf(count, 'a', 'ont')} accepté.`,
  tooManyLetIn: (count, free) =>
    `On a laissé entrer ${counted(count, 'personne')}, mais la table a ${counted(free, 'place libre', 'places libres')}.`,
  seatAfterGame: (name) => `${name} aura la place après cette partie.`,
  seatSoon: (name) => `${name} aura la place dans un instant.`,
  typeCode: 'Un ami manque ci-dessous\u00a0? Saisissez le code long affiché sur son écran',
  find: 'Chercher',
  malformedCode: 'Un code long a 16 lettres et chiffres.',
  unknownCode: 'Personne ne demande encore à entrer avec ce code. Si cela dure, comparez à nouveau le code.',

  board: 'Jeu',
  preparing: 'Préparation de la partie…',
  shuffling: 'Mélange en cours…',
  delayedBy: awaiting,
  halted: 'La partie ne peut pas continuer pour le moment.',
  begunWithout: 'Cette partie a commencé sans vous. Vous pourrez jouer la prochaine.',
  cutOff: 'Cette page a perdu sa connexion.',
  unconfirmed: 'Certaines pages n’ont pas confirmé ce résultat.',
  gaveUp: (people) => capitalized(`${list(people)} ${have(people)} abandonné.`),
  stay: 'Gardez cette page ouverte\u00a0: les autres en ont besoin.',
  formerPlayer: 'un ancien joueur',
  cheated: (people) => `${pagesOf(people)} ${have(people)} tenté de tricher, et les autres l’ont refusé.`,
  silentAtStart: (people) => `${pagesOf(people)} n’${have(people)} pas répondu au début.`,
  nothingDealt: 'Rien n’a été distribué, et personne ne gagne de victoire.',

  beforeFirstGame: 'Avant la première partie',
  calledOff: (game) => `Partie ${game} annulée`,
  gameOver: (game) => `Partie ${game} terminée`,
  nobodyWins: 'Personne ne gagne',
  youWin: 'Vous gagnez\u00a0!',
  winners: (people) => `${few(people)} ${formOf(people.length, 'gagne', 'gagnent')}`,
  standings: 'Classement',
  score: 'Points',
  winCount: (wins) => counted(wins, 'victoire'),
  winsOf: (name, wins) => `${name} ${wins}`,
  left: (people) => `${list(people)} ${have(people)} quitté la table.`,
  joined: (people) => `${list(people)} ${have(people)} rejoint la table.`,
  back: (people) => `${list(people)} ${formOf(people.length, 'est', 'sont')} de retour.`,
  changedDevices: (people) => `${list(people)} ${have(people)} changé d’appareil.`,

  play: 'Jouer',
  playAgain: 'Rejouer',
  ready: 'Vous jouez',
  sitOut: 'Faire une pause',
  sittingOut: 'En pause',
  playWithout: (people) => `Jouer sans ${list(people)}`,
  playAgainWithout: (people) => `Rejouer sans ${list(people)}`,
  goOnWithout: (people) => `Continuer sans ${list(people)}`,
  votesToFree: (seats) => `Vous votez ainsi pour libérer ${formOf(seats, 'sa place', 'leurs places')}.`,
  sending: 'Envoi de votre choix…',
  waitingToConnect: (people) => `On attend la connexion ${of(few(people))}.`,
  waitingToCheck: (people) => `On attend ${that(few(people))} ${check(people)} le code.`,
  tooFewHere: (min) => `Il y a trop peu de joueurs\u00a0: il en faut ${min} pour une partie.`,
  tooFewWilling: (min) =>
    `Il faut ${counted(min, 'joueur')} pour une partie. Qui est en pause peut encore choisir de jouer.`,
  catchingUp: 'Cette page rattrape son retard. Une partie a peut-être déjà commencé.',
  aboutToBegin: 'La partie va commencer.',
  beginsSoon: (people) => `La partie commence d’ici 20 secondes, avec ou sans ${few(people)}.`,
  waitsForCheck: (people) =>
    `La partie attend jusqu’à 90 secondes ${that(few(people))} ${check(people)} le code.`,
  waitingFor: (people) => `${awaiting(people)}.`,
  noConnectionToFew: (people) => `Pas de connexion avec ${few(people)}.`,
  shortage: (count, min) => `La table a ${counted(count, 'joueur')}, et il en faut ${min} pour une partie.`,
  shortageWithout: (people, count, min) =>
    `Sans ${few(people)}, la table a ${counted(count, 'joueur')}, et il en faut ${min} pour une partie.`,
  canReturn: 'Qui a seulement fermé la page peut revenir par le lien.',
  inviteMore: 'Envoyez ce lien à qui veut vous rejoindre',
  freeAnyway: (people) => `Libérer quand même ${seatsOf(people)}`,

  stall:
    'La partie a besoin que davantage de pages répondent, bien qu’elles soient connectées. Vous pouvez attendre, ou recommencer.',
  stallBy: (people) =>
    `La partie a besoin que davantage de pages répondent. ${awaiting(people)}. Vous pouvez attendre, ou recommencer.`,
  flood: (people, senders) =>
    `La partie attend ${few(people)}, le temps de charger les nombreuses données envoyées par ${list(senders)}. Elle reprendra d’elle-même. Vous pouvez attendre, ou ouvrir une nouvelle table et choisir qui inviter.`,
  noConnectionTo: (people) => `Pas de connexion avec ${list(people)}.`,
  noConnectionToOthers: 'Pas de connexion avec les autres.',
  allNeeded: `Cette table a besoin de tout le monde. ${RETURN} Si un appareil est perdu, ou si quelqu’un est parti pour de bon, ouvrez une nouvelle table.`,
  tooFewLeft: `Il y a trop peu de joueurs. ${RETURN} Si trop peu peuvent revenir, ouvrez une nouvelle table.`,
  leftBehind:
    'Les places semblent avoir changé trop souvent pendant votre absence. Demandez aux autres. S’ils continuent sans vous, appuyez sur «\u00a0Quitter\u00a0» et «\u00a0Quitter quand même\u00a0», puis redemandez à les rejoindre.',
  listRefused: (people) =>
    `${list(people)} ${seem(people.length)} avoir dit non à cette liste de joueurs. Dans ce cas, aucune partie ne peut commencer. Qui a dit non peut recharger la page pour revoir la question. Ou vous pouvez ouvrir une nouvelle table.`,
  boardFailed: 'Le plateau n’est peut-être pas à jour, car son affichage a échoué.',
  cheatIsNeeded: 'La partie ne peut pas continuer sans la page qui a triché.',
  tooLong: 'Cette partie est devenue trop longue, et ne peut pas continuer.',
  tooLongHere: 'Cette partie est devenue trop longue pour cette page.',
  seatKept:
    'Vous gardez votre place. Si les autres peuvent finir cette partie, vous rejouerez à la suivante.',
  dispute:
    'Les pages ne sont pas d’accord, et ne peuvent pas savoir laquelle a raison. Cette page montre ce qu’elle a compté.',
  newTable: 'Ouvrir une nouvelle table',
  newTableKeeps: 'Elle garde les victoires. L’un de vous l’ouvre, et envoie le nouveau lien aux autres.',
  newTableCarries:
    'Elle garde aussi les valeurs comme les jetons, telles que la dernière partie comptée les a laissées.',
  newTableDrops: 'Tout le reste y repart de zéro.',

  giveUp: 'Abandonner',
  giveUpWarning:
    'Vous sortez de cette partie, et gardez votre place. Gardez cette page ouverte\u00a0: les autres en ont besoin.',
  yesGiveUp: 'Oui, abandonner',
  leave: 'Quitter',
  yesLeave: 'Oui, quitter',
  leaveStopped: 'La table est bloquée, votre place ne se libérera donc que si elle reprend.',
  leaveGivingUp: 'Vous abandonnez cette partie, et partirez quand elle sera terminée.',
  leaveAfterGame: 'Vous partirez quand la partie sera terminée.',
  wayBack: 'Pour revenir, vous devrez demander aux autres de vous laisser entrer.',
  closesTable: 'Cela ferme la table pour tout le monde.',
  voteSomebodyOut: 'Voter pour exclure quelqu’un',
  votesNeeded: (count) =>
    `Il faut les voix de ${counted(count, 'joueur')}. Vous ne pourrez pas retirer la vôtre.`,
  wouldLeaveFewer: (min) => `Il faut ${counted(min, 'joueur')} pour une partie, et il en resterait moins.`,
  voteOut: (name) => `Voter pour exclure ${name}`,
  leaving: 'Vous quittez la table…',
  stayUntilSure:
    'Gardez cette page ouverte quelques secondes, jusqu’à ce qu’il soit sûr que vous ne recevez pas de place.',
  stayUntilFree:
    'Gardez cette page ouverte jusqu’à ce que votre place soit libre. Les autres en ont besoin jusque-là.',
  leavingStopped:
    'La table est bloquée, et votre place ne se libérera que si elle reprend. Si elle ne doit pas reprendre, choisissez «\u00a0Quitter quand même\u00a0».',
  freeAfterGame: 'Votre place se libérera à la fin de cette partie.',
  relayIsGone: 'Il n’y a pas de connexion avec le relais.',
  notYetAnswered: 'Les autres n’ont pas encore répondu.',
  leaveAndFree: (people) => `Quitter, et libérer ${seatsOf(people)}`,
  leaveAnyway: 'Quitter quand même',
  deletesKey: 'Cela supprime votre clé immédiatement.',
  mayStopIfSeated: 'Si on vient de vous donner une place, cela peut bloquer cette table pour les autres.',
  endsTable: 'Cela met fin à cette table pour les autres.',
  mayStopTable: 'Cela peut bloquer cette table pour les autres.',
  yesLeaveAnyway: 'Oui, quitter quand même',
  farewell: 'Vous avez quitté la table',

  letWatch: 'Laisser d’autres regarder',
  createWatchLink: 'Créer un lien pour spectateurs',
  endWatchLink: 'Désactiver ce lien',
  openOnTelevision: 'À ouvrir sur un téléviseur ou un téléphone',
  watchRisk:
    'Le lien ne donne pas de place. Qui le possède peut saturer votre connexion, choisissez donc à qui vous le donnez.',
  watching: 'Vous regardez la vue d’un joueur.',
  waitingForMaker: 'On attend le joueur qui a créé ce lien…',
  makerIsSilent: 'Rien n’arrive. Le joueur qui a créé ce lien est peut-être absent, ou l’a désactivé.',
  noWatching: 'Ce jeu n’a pas de liens pour spectateurs.',
  watchUnstored: 'Ce navigateur ne peut pas enregistrer de lien pour spectateurs.',
  watchCutOff:
    'Les spectateurs ne reçoivent rien, car aucun relais ne répond. Cette page continue d’essayer.',
  watchLinkOld:
    'Ce lien pour spectateurs vient d’une page plus ancienne. Demandez au joueur de recharger, et de créer un nouveau lien.',
  watchLinkDamaged: 'Ce lien pour spectateurs est endommagé. Redemandez-le au joueur.',
  storedLinkDamaged: 'Le lien enregistré est endommagé. Désactivez-le, et créez-en un nouveau.',
} satisfies Texts);
