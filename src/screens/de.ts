/** `quorumcast/screens/de`. `texts/english.ts` has the originals, and says why some are worded as they are. */

import type { Texts } from './texts/english.ts';
import { capitalized, FEW_MAX, formOf, listIn, type People, YOU } from './texts/grammar.ts';
import { type Language, languageOf } from './texts/language.ts';

/** `you` has the case that the sentence needs. */
const list = (people: People, you = 'du'): string => listIn('de', people, you);
const few = (people: People, you = 'du'): string =>
  people.length > FEW_MAX ? `${people.length} Personen` : list(people, you);
const persons = (count: number): string => `${count} ${formOf(count, 'Person', 'Personen')}`;
const victories = (count: number): string => `${count} ${formOf(count, 'Sieg', 'Siege')}`;
const seatsOf = (people: People): string =>
  `${formOf(people.length, 'Platz', 'Plätze')} von ${list(people, 'dir')}`;
const pagesOf = (people: People): string =>
  `Die ${formOf(people.length, 'Seite', 'Seiten')} von ${list(people, 'dir')}`;
const have = (people: People): string => formOf(people.length, 'hat', 'haben');
const are = (people: People): string => formOf(people.length, 'ist', 'sind');
const seem = (count: number): string => formOf(count, 'scheint', 'scheinen');
const seat = (owner: string): string => (owner === YOU ? 'deinen Platz' : `den Platz von ${owner}`);
const same = (isLong: boolean): string => (isLong ? 'Code stimmt' : 'Ziffern stimmen');
const said = (people: People, digits: string): string =>
  `${list(people)} ${formOf(people.length, '', 'jeweils ')}zu ${digits} „stimmt“ gesagt ${have(people)}`;
const read = (people: People): string =>
  `${list(people)} (${formOf(people.length, 'kann', 'können')} diese Ziffern nicht haben) diesen langen Code ${formOf(people.length, 'vorliest', 'vorlesen')}`;
const ASK_FOR_NEW =
  'bitte jemanden am Tisch, auf „Neuen Tisch eröffnen“ zu tippen und dir den neuen Link zu schicken. Der neue Tisch übernimmt die Siege.';
const RETURN = 'Wer nur die Seite geschlossen hat, kann auf demselben Gerät über den Link zurückkehren.';

/** The screens in German, for `language` of `mountTable`. No native speaker has checked them. */
export const de: Language = languageOf({
  locale: 'de',
  space: ' ',
  comma: ', ',
  list: (items) => list(items),

  openTable: 'Tisch eröffnen',
  returnToTable: 'Zurück zu deinem Tisch',
  opening: 'Der Tisch wird geöffnet…',
  oneMoment: 'Einen Moment…',
  tryAgain: 'Erneut versuchen',
  newGame: 'Neues Spiel beginnen',
  about: 'Regeln, Code und Link',
  details: 'Details für die Entwickler des Spiels',
  ownTab: 'Spiel in eigenem Tab öffnen',
  pasteLink: 'Oder füge diesen Link in einen neuen Tab ein',
  noStorageInFrame: 'Innerhalb dieser Website sperrt der Browser den Speicher, den das Spiel braucht.',
  insecure:
    'Dieses Spiel läuft nur unter einer Adresse, die mit https:// beginnt. Bitte um einen solchen Link.',
  insecurePortal:
    'Die Website um dieses Spiel herum hat kein HTTPS, deshalb kann das Spiel nicht darin laufen.',
  noWebAssembly:
    'Dieses Spiel braucht WebAssembly, aber dieser Browser oder die Content-Security-Policy dieser Website verbietet es.',
  tooOld:
    'Diesem Browser fehlen Funktionen, die das Spiel braucht. Aktualisiere ihn oder nimm einen anderen.',
  useOtherBrowser:
    'Um an diesen Tisch zurückzukehren, öffne seinen Link in einem anderen Browser und bitte um deinen Platz.',
  removedByHost: 'Der Gastgeber hat dich von diesem Tisch entfernt.',
  askAgain: 'Erneut um einen Platz bitten',
  pageClosed: 'Diese Seite hat ihren Tisch geschlossen.',
  reloadClosed: 'Diese Seite hat ihren Tisch geschlossen. Lade sie neu.',
  storageBlocked:
    'Dieser Browser sperrt den Speicher, den das Spiel braucht. Erlaube dafür Cookies und Websitedaten oder verlasse das private Fenster.',
  storageFull:
    'Dieser Browser hat keinen Platz, um das Spiel zu speichern. Gib auf diesem Gerät Speicher frei und versuche es erneut.',
  storageLater: 'Eine neuere Version des Spiels hat diesen Tisch gespeichert. Lade die Seite neu.',
  unsaved: 'Dieser Browser konnte das Spiel nicht speichern. Lade die Seite neu.',
  browserRefused: 'Dieser Browser hat das abgelehnt. Versuche es erneut oder lade die Seite neu.',
  storageDamaged: 'Was dieser Browser vom Spiel gespeichert hat, ist beschädigt oder veraltet.',
  fault:
    'Das Spiel ist auf dieser Seite fehlgeschlagen. Wenn das wieder passiert, sag den Entwicklern Bescheid.',
  otherTab: 'Dieser Tisch ist in einem anderen Tab geöffnet. Spiele dort oder schließe ihn.',
  unverified: 'Diese Partie kann nicht weitergehen, weil eine andere Seite etwas Falsches gesendet hat.',
  linkDamaged: 'Dieser Link ist beschädigt oder unvollständig. Bitte den Gastgeber um den ganzen Link.',
  linkExposed:
    'Dieser Link ist beschädigt oder unvollständig. Er hat sein Geheimnis vielleicht dem Server gezeigt: Bitte den Gastgeber um eine neue Einladung.',
  linkLater: 'Dieser Link stammt aus einer neueren Version. Lade diese Seite neu.',
  invalidName: 'Ein Name hat 1 bis 32 Zeichen, und keine unsichtbaren.',
  nameTaken:
    'Jemand ist schon unter diesem oder einem ähnlich aussehenden Namen dabei. Wähle einen anderen Namen.',
  tableFull: 'Alle Plätze sind besetzt. Versuche es erneut, wenn jemand gegangen ist.',
  seatLost: 'Die anderen haben deinen Platz freigegeben oder an ein anderes Gerät vergeben.',
  cancelled: 'Der Gastgeber hat diesen Tisch geschlossen. Bitte um einen neuen Link.',
  declined:
    'Du hast zu diesen Mitspielern Nein gesagt, deshalb warten die anderen vielleicht. Tippe auf „Erneut versuchen“, um noch einmal gefragt zu werden, oder auf „Verlassen“.',
  invalidList: 'Die Seite des Gastgebers hat eine falsche Spielerliste gesendet. Bitte um einen neuen Link.',
  started: 'Dieser Tisch hat schon angefangen.',
  tooFewToStart: 'Zum Starten sind zu wenige da.',

  otherRules: 'Dieser Tisch hat andere Regeln als diese Seite. Lade sie neu oder eröffne einen neuen Tisch.',
  tooManySeats: (max) => `Dieser Tisch hat mehr als ${max} ${formOf(max, 'Platz', 'Plätze')}.`,
  seemsOtherRules:
    'Dieser Tisch scheint andere Regeln zu haben als diese Seite. Lade sie neu oder beginne ein neues Spiel.',
  seatIsHeld:
    'Du hast hier einen Platz, und er wird nicht frei, wenn du die Seite schließt. Die anderen sind vielleicht darauf angewiesen, dass du auf „Verlassen“ tippst.',
  gameIsStuck:
    'Die laufende Partie braucht alle und kann deshalb nicht enden. Du kannst einen neuen Tisch eröffnen, mit den Siegen.',
  isAsking: 'Diese Seite bittet gerade um einen Platz.',
  cannotPlay:
    'Wenn du hereingelassen wirst, kannst du nicht spielen, und die anderen müssen vielleicht warten, bis du auf „Verlassen“ tippst.',
  askAnyway: 'Trotzdem um einen Platz bitten',

  copy: 'Kopieren',
  copied: 'Kopiert',
  copyByHand: 'Diese Seite darf nicht kopieren. Kopiere den Link von Hand.',
  qrCode: 'QR-Code des Links',
  localLink: 'Dieser Link funktioniert nur auf diesem Computer',
  shareLink: 'Teile ihn nur mit den Mitspielern',
  keepTab:
    'Lass diesen Tab offen. Der Link öffnet das Spiel außerhalb dieser Website, wo dein eigener Platz vielleicht unbekannt ist.',
  anotherTab: 'Tab für eine weitere Person öffnen',
  connecting: 'Verbindung zum Relay wird aufgebaut…',
  noRelay: 'Kein Relay antwortet. Diese Seite versucht es weiter.',
  relaysDown: (down, all) =>
    `${down} von ${all} Relays ${formOf(down, 'ist', 'sind')} ausgefallen. Eines genügt zum Spielen.`,
  refusesToConnect: 'Dieser Browser verweigert die Verbindung',
  untrusted:
    'Er vertraut dem Zertifikat des Computers nicht, der das Spiel bereitstellt. Auf einem iPhone oder iPad:',
  download: { before: 'In Safari ', link: 'das Zertifikat laden', after: ' und auf „Erlauben“ tippen.' },
  installProfile: 'Einstellungen › Profil geladen öffnen und auf „Installieren“ tippen.',
  trustProfile:
    'Unter Einstellungen › Allgemein › Info › Zertifikatsvertrauenseinstellungen „Local game“ einschalten.',
  comeBack: 'Zurückkommen und diese Seite neu laden.',
  certificateRisk:
    'Importiere es auf anderen Geräten als Zertifizierungsstelle. Tu das nur, wenn du diesem Netzwerk und dem Besitzer jenes Computers vertraust: Mit einem gefälschten Zertifikat könnte sich sein Urheber als jede Website ausgeben. Entferne es nach dem Spiel unter Einstellungen › Allgemein › VPN und Geräteverwaltung.',
  reload: 'Neu laden',

  noteHost: 'Gastgeber',
  noteYou: 'du',
  noteAway: 'offline',
  noteLeft: 'ist gegangen',
  noteChecking: 'prüft den Code',
  noteDeclined: 'hat wohl Nein gesagt',
  noteLeaving: 'geht',
  noteSitsOut: 'setzt aus',
  noteReady: 'bereit',
  noteNoSeat: 'ohne Platz',
  noteAnew: 'beginnt von vorn',

  yourName: 'Dein Name',
  sitDown: 'Platz nehmen',
  looking: 'Der Tisch wird gesucht…',
  loading: 'Der Rest des Spiels wird geladen…',
  notLoaded:
    'Ein Teil dieser Seite wurde nicht geladen, und ohne ihn kannst du nicht spielen. Prüfe deine Verbindung und versuche es erneut.',
  nameKeeps: (wins) => `Mit demselben Namen behältst du deine Siege: ${wins}.`,
  playedHere: 'Schon hier gespielt? Mit demselben Namen behältst du deine Siege.',
  atTable: 'Am Tisch',
  startWhenAll: 'Starte, wenn alle da sind.',
  waitingForStart: 'Warten, bis der Gastgeber startet.',
  waitingForMore: (count) => `Es ${formOf(count, 'fehlt', 'fehlen')} noch mindestens ${persons(count)}.`,
  askingHost: 'Der Gastgeber wird um einen Platz gebeten…',
  roomIsFull: 'Zu viele Verbindungen nutzen diesen Link, deshalb kommt niemand mehr herein.',
  sendNewLink: 'Eröffne einen neuen Tisch und schicke den Link nur an deine Mitspieler.',
  askForNewLink: 'Bitte den Gastgeber um einen neuen Link.',
  hostIsSilent: 'Der Gastgeber antwortet nicht.',
  nobodyAnswers: 'Niemand antwortet. Bitte die Mitspieler, diesen Link wieder zu öffnen und offen zu lassen.',
  askHostToReturn: 'Bitte den Gastgeber, zu dieser Seite zurückzukehren und sie offen zu lassen.',
  earlierWins: (wins) => `Siege von einem früheren Tisch: ${wins}.`,
  nameKeepsThem: 'Mit demselben Namen bleiben sie erhalten.',
  hostMustStay: 'Lass diese Seite offen, sonst kann niemand Platz nehmen.',
  start: 'Starten',
  removeSomebody: 'Jemanden entfernen',
  remove: (name) => `${name} entfernen`,

  checkFirst: 'Vor dem Spielen prüfen',
  tableChanged: 'Der Tisch hat sich geändert',
  makingDigits: 'Sechs Ziffern werden erzeugt…',
  noDigits: 'Es gibt keine Ziffern, und das ist ungewöhnlich.',
  heldUpBy: (people) => `Sie scheinen von ${few(people, 'dir')} aufgehalten zu werden.`,
  sayNone: 'Sag „Ich habe keine“.',
  compareLong: 'Langen Code vergleichen',
  somebodyHasNone: 'Jemand hat keine Ziffern',
  backToDigits: 'Zurück zu den Ziffern',
  renewed: 'Du hast neue Ziffern erzeugt. Ein „stimmt“ zu den früheren zählt nicht.',
  unread:
    'Wenn du genau diese Ziffern noch nicht vorgelesen hast, tu es jetzt. Ein „stimmt“ zu einem anderen Code zählt nicht.',
  askAtStart: (digits) =>
    `Jemand von euch liest das laut vor. Tippe erst auf „Ja“, wenn alle auf der Liste zu ${digits} „stimmt“ gesagt haben. Hat jemand andere Ziffern, tippe auf „Nein“. Hat jemand keine, vergleichen alle den langen Code.`,
  askOtherDevice: (digits) => `Tippe nur auf „Ja“, wenn dein anderes Gerät ${digits} angezeigt hat.`,
  askWitnesses: (people, digits) =>
    `Tippe nur auf „Ja“, wenn ${said(people, digits)}. Frag im Zweifel noch einmal.`,
  askOutsiders: (people) => `Tippe nur auf „Ja“, wenn ${read(people)}:`,
  askBoth: (witnesses, digits, outsiders) =>
    `Tippe nur auf „Ja“, wenn ${said(witnesses, digits)} und außerdem ${read(outsiders)}:`,
  askLong: 'Frag alle auf der Liste: Steht bei allen dieser lange Code?',
  allMustAnswer:
    'Alle auf der Liste müssen antworten. Vergleiche nichts, solange jemand weg ist oder nicht antwortet. Ist jemand endgültig weg, braucht ihr einen neuen Tisch.',
  mayLeaveOut: (max) =>
    `Eine Ausnahme: Du darfst ${formOf(max, 'eine Person auslassen, die weg ist oder nicht antwortet', `bis zu ${max} Personen auslassen, die weg sind oder nicht antworten`)}.`,
  knowOthers: (count) =>
    formOf(
      count,
      'Ist der andere Spieler eine Person, die du kennst?',
      `Sind die anderen ${count} lauter verschiedene Personen, die du alle kennst?`,
    ),
  unanimousSafety:
    'Niemand kann diesen Tisch manipulieren, aber jede einzelne Person kann die Partie stoppen: Wer verliert, kann das Ergebnis zurückhalten oder nie ziehen. Züge haben kein Zeitlimit.',
  safety: (liars) =>
    `Dieser Tisch verkraftet ${persons(liars)}, die ${formOf(liars, 'betrügt oder fehlt', 'betrügen oder fehlen')}, aber ${liars + 1} zusammen könnten die Partie manipulieren oder stoppen.`,
  yesPlay: 'Ja zu beidem: spielen',
  yesGoOn: 'Ja zu beidem: weiter',
  yesConsent: 'Ja: weiter',
  no: 'Nein',
  refuseList: 'Diese Liste ablehnen',
  uncheckable: 'Diese Liste lässt sich nicht prüfen',
  alone: 'Du stehst allein darauf. Deshalb kann niemand sie bestätigen, und sie kann gefälscht sein.',
  nowAllNeeded: 'Jetzt werden alle gebraucht.',
  nowOutvoted: 'Jetzt werden nicht mehr alle gebraucht, also können dich die anderen überstimmen.',
  nowFewerCheats: 'Jetzt genügen weniger Betrüger, um die Partie zu manipulieren.',
  goOnWith: (people) => `Mit ${people.length > FEW_MAX ? 'diesen ' : ''}${few(people, 'dir')} weitermachen?`,
  othersCanJoin: 'Andere können noch dazukommen.',
  longCodeFold: 'Der lange Code, falls jemand fragt',
  areChecking: (people) =>
    `${few(people)} ${formOf(people.length, 'prüft', 'prüfen')} gerade die Spielerliste.`,
  mayBeChecking: (people) =>
    `${few(people)} ${formOf(people.length, 'prüft', 'prüfen')} vielleicht gerade die Spielerliste.`,
  answerNone: 'Wenn du Ziffern hörst, sag „Ich habe keine“ und vergleiche diesen langen Code:',
  answerSame: 'Sag „stimmt“ nur zu diesen Ziffern:',
  gamesCounted: (games) => `Dieser Tisch hat ${games} ${formOf(games, 'Partie', 'Partien')} gezählt.`,
  wins: (wins) => `Siege: ${wins}.`,
  noWins: 'Siege: keine.',
  goOnAs: (name) => `Du spielst als ${name} weiter und behältst diese Siege.`,
  madeUp: 'Wenn du weißt, dass noch niemand gespielt hat, hat jemand das erfunden: Tippe auf „Nein“.',
  winsMatch: 'Sie stimmen mit dem letzten Spielstand auf diesem Gerät überein.',
  winsMatchEarlier:
    'Sie stimmen mit dem letzten Spielstand überein, den dieses Gerät unter anderen Regeln hatte.',
  winsDiffer: 'Sie weichen vom letzten Spielstand auf diesem Gerät ab.',
  winsUnknown: 'Dieses Gerät hat sie nicht gezählt.',
  carryHeading: 'Werte aus früheren Partien',
  carryMatches: 'Diese Werte aus früheren Partien stimmen mit den letzten auf diesem Gerät überein:',
  carryDiffers: 'Sie weichen von den letzten auf diesem Gerät ab.',
  carryUnknown: 'Dieses Gerät hat sie nicht gezählt.',
  carryUnvouched: 'Eine einzelne Person könnte sie erfunden haben.',
  carryAsk: 'Nimm sie nur an, wenn du dich an sie erinnerst oder zwei Mitspieler sie bestätigen.',
  carryOfTable: 'Für den ganzen Tisch',
  carryDropped:
    'An deinem letzten Tisch blieben Werte wie Chips von Partie zu Partie erhalten. Hier beginnen alle von vorn. Wenn du sie behalten willst, tippe auf „Nein“.',
  carrySuperseded:
    'Dieses Gerät hat inzwischen an einem anderen Tisch gespielt, an dem Werte wie Chips anders waren.',
  carryReturn: 'Spiel hier nur weiter, wenn du zu diesen zurückkehren willst:',
  yesAnew: 'Ja zu beidem: von vorn beginnen',
  yesCarry: 'Ja: weiter mit diesen Werten',
  acceptCarry: 'Ich weiß, dass diese Werte stimmen',
  beginAnew: 'An einem anderen Tisch von vorn beginnen',
  resembles: (name) =>
    `Ein Name ähnelt nur dem von ${name} und würde von vorn beginnen. Die Person muss genau diesen Namen nehmen oder einen deutlich anderen.`,

  waitingForSeat: 'Warten auf einen Platz',
  noSeat: 'Kein Platz',
  readDigits: (digits) => `Lies dem Tisch ${digits} einmal vor und merk dir, wer „stimmt“ sagt.`,
  readLong: 'Lies dem Tisch diesen langen Code vor:',
  mayRenew:
    'Der Tisch oder dein Name scheint sich geändert zu haben, deshalb haben vielleicht nicht alle Ziffern für dich. Wenn gerade jemand hereingelassen wurde, warte, bis diese Person auf „Ja“ getippt hat.',
  renew: 'Neue Ziffern erzeugen',
  compareAnyway: 'Wenn alle da sind, einen Code vergleichen',
  compareAfterAll: 'Wenn die Mitspieler dich doch wollen, vergleicht einen Code',
  otherName: 'Anderen Namen verwenden',
  seatBetweenGames:
    'Sobald die Mitspieler dich hereingelassen haben, bekommst du deinen Platz zwischen zwei Partien. Bis dahin ändert sich diese Seite nicht, also lass sie offen.',
  seemsFull: (seats) =>
    `Alle Plätze (${seats}) scheinen besetzt zu sein. Du bekommst also erst einen, wenn jemand gegangen ist.`,
  someSaidNo: (needed, all, refusals) =>
    `${needed} der ${all} Mitspieler müssen dich hereinlassen, und ${persons(refusals)} ${seem(refusals)} Nein gesagt zu haben.`,
  waitForAbsent: 'Wenn außerdem jemand fehlt, musst du auf diese Person warten.',
  refused:
    'Die Mitspieler scheinen Nein gesagt zu haben, also bekommst du keinen Platz. Du kannst auf „Verlassen“ tippen. Wenn sie dir etwas anderes sagen, lass diese Seite offen: Wer versehentlich Nein gesagt hat, kann das zurücknehmen.',
  declinedSeat:
    'Du hast zu einer Liste mit einem Platz für dich Nein gesagt, deshalb warten die anderen vielleicht. Lade diese Seite neu, um noch einmal gefragt zu werden, oder tippe auf „Verlassen“.',
  seemsEnded: 'Dieser Tisch scheint beendet zu sein: Alle sind gegangen. Bitte um einen neuen Link.',
  nameHasSeat: (needsOldDevice) =>
    `Jemand mit diesem Namen scheint einen Platz zu haben. Wenn du das bist, bekommst du ihn mit deinen Siegen zurück${needsOldDevice ? ', sobald auch dein altes Gerät zugestimmt hat' : ''}. Wenn nicht, nimm einen anderen Namen.`,
  oldDeviceIsSilent: `Dieser Tisch braucht alle, also muss dein altes Gerät dieses hier hereinlassen, und es hat keine Ziffern erzeugt. Öffne den Link auch dort. Ist er dort offen, vergleiche den langen Code. Ist das Gerät verloren, ${ASK_FOR_NEW}`,
  noDigitsFrom: (people) =>
    `Von ${few(people, 'dir')} kommen keine Ziffern. Sind alle da, vergleiche den langen Code. Wenn nicht, kommt niemand herein, bis die Fehlenden zurück sind. Sind sie endgültig weg, ${ASK_FOR_NEW}`,

  manyWouldJoin: (count) => `${count} Personen möchten mitspielen`,
  wouldJoin: (name) => `${name} möchte mitspielen`,
  deviceWouldJoin: (owner) => `Ein anderes Gerät bittet um ${seat(owner)}`,
  asksToJoin: (name) => `${name} möchte mitspielen.`,
  deviceAsks: (owner) => `Ein anderes Gerät bittet um ${seat(owner)}.`,
  hearLong: (name) => `Liest ${name} diesen langen Code vor?`,
  hearDigits: (name) => `Wenn du hörst, wie ${name} diese Ziffern vorliest, sag „stimmt“.`,
  notYourDevice: (isLong) =>
    `Wenn es nicht dein eigenes neues Gerät ist, sag das, und lies ${isLong ? 'diesen Code' : 'diese Ziffern'} nicht vor.`,
  letIn: (name, isLong) => `${same(isLong)}: ${name} hereinlassen`,
  giveSeat: (owner, isLong) => `${same(isLong)}: dem Gerät ${seat(owner)} geben`,
  refuse: (name) => `Nein: ${name} ablehnen`,
  refuseDevice: 'Nein: dieses Gerät ablehnen',
  refusedByYou: 'Von dir abgelehnte Personen',
  refusedByOthers: 'Personen, die andere wohl abgelehnt haben',
  undoRefusal: (name) => `Nein zu ${name} zurücknehmen`,
  seatInUse: 'Das alte Gerät scheint noch verbunden zu sein.',
  takesWins: (wins) => `Dieser Name übernimmt ${victories(wins)} von jemandem, der früher mitgespielt hat.`,
  takesCarry: 'Dieser Name übernimmt, was ein früherer Mitspieler im Spiel hatte.',
  takesNoCarry: (people) => `Dieser Name beginnt von vorn und übernimmt nichts von ${few(people)}.`,
  oldDeviceNeeded:
    'Dieser Tisch braucht alle, also muss das alte Gerät zurückkommen und zustimmen. Ist es verloren, eröffne einen neuen Tisch.',
  nobodyIn: (people) => `Niemand kann hereingelassen werden, solange ${few(people)} offline ${are(people)}.`,
  seatsTaken: (seats) =>
    formOf(seats, 'Der einzige Platz ist besetzt.', `Alle ${seats} Plätze sind besetzt.`),
  saidNo: (people) => `${few(people)} ${seem(people.length)} Nein gesagt zu haben.`,
  tooFewToAgree: 'Dann bleiben zu wenige, die zustimmen können.',
  agreed: (count, needed) => `${count} von ${needed} nötigen Stimmen ${formOf(count, 'ist', 'sind')} da.`,
  tooManyLetIn: (count, free) =>
    `${persons(count)} ${formOf(count, 'wurde', 'wurden')} hereingelassen, aber der Tisch hat ${free} ${formOf(free, 'freien Platz', 'freie Plätze')}.`,
  seatAfterGame: (name) => `${name} bekommt den Platz nach dieser Partie.`,
  seatSoon: (name) => `${name} bekommt den Platz gleich.`,
  typeCode: 'Fehlt unten jemand, den du kennst? Gib den langen Code von dessen Bildschirm ein',
  find: 'Suchen',
  malformedCode: 'Ein langer Code hat 16 Buchstaben und Ziffern.',
  unknownCode:
    'Noch bittet niemand mit diesem Code um einen Platz. Wenn das so bleibt, vergleiche den Code noch einmal.',

  board: 'Spiel',
  preparing: 'Die Partie wird vorbereitet…',
  shuffling: 'Es wird gemischt…',
  delayedBy: (people) => `Warten auf ${few(people, 'dich')}`,
  halted: 'Die Partie kann gerade nicht weitergehen.',
  begunWithout: 'Diese Partie hat ohne dich begonnen. Bei der nächsten kannst du mitspielen.',
  cutOff: 'Diese Seite hat ihre Verbindung verloren.',
  unconfirmed: 'Nicht alle Seiten haben dieses Ergebnis bestätigt.',
  gaveUp: (people) =>
    capitalized(
      `${list(people)} ${people.includes(YOU) ? formOf(people.length, 'hast', 'habt') : have(people)} aufgegeben.`,
    ),
  stay: 'Lass diese Seite offen: Die anderen brauchen sie.',
  formerPlayer: 'einem früheren Mitspieler',
  cheated: (people) =>
    `${pagesOf(people)} ${have(people)} zu betrügen versucht, und die anderen haben das abgelehnt.`,
  silentAtStart: (people) => `${pagesOf(people)} ${have(people)} am Anfang nicht geantwortet.`,
  nothingDealt: 'Es wurde nichts ausgeteilt, und niemand bekommt einen Sieg.',

  beforeFirstGame: 'Vor der ersten Partie',
  calledOff: (game) => `Partie ${game} wurde abgebrochen`,
  gameOver: (game) => `Partie ${game} ist zu Ende`,
  nobodyWins: 'Niemand gewinnt',
  youWin: 'Du gewinnst!',
  winners: (people) => `${few(people)} ${formOf(people.length, 'gewinnt', 'gewinnen')}`,
  standings: 'Spielstand',
  score: 'Punkte',
  winCount: victories,
  winsOf: (name, wins) => `${name} ${wins}`,
  left: (people) => `${list(people)} ${are(people)} gegangen.`,
  joined: (people) => `${list(people)} ${are(people)} dazugekommen.`,
  back: (people) => `${list(people)} ${are(people)} zurück.`,
  changedDevices: (people) => `${list(people)} ${have(people)} das Gerät gewechselt.`,

  play: 'Spielen',
  playAgain: 'Noch einmal',
  ready: 'Du bist bereit',
  sitOut: 'Aussetzen',
  sittingOut: 'Du setzt aus',
  playWithout: (people) => `Ohne ${list(people, 'dich')} spielen`,
  playAgainWithout: (people) => `Noch einmal ohne ${list(people, 'dich')}`,
  goOnWithout: (people) => `Ohne ${list(people, 'dich')} weitermachen`,
  votesToFree: (seats) => `Damit stimmst du dafür, ${formOf(seats, 'den Platz', 'ihre Plätze')} freizugeben.`,
  sending: 'Deine Wahl wird gesendet…',
  waitingToConnect: (people) => `Warten auf eine Verbindung zu ${few(people, 'dir')}.`,
  waitingToCheck: (people) => `Warten, bis ${few(people)} den Code geprüft ${have(people)}.`,
  tooFewHere: (min) => `Es sind zu wenige da: Eine Partie braucht ${persons(min)}.`,
  tooFewWilling: (min) =>
    `Eine Partie braucht ${persons(min)}. Wer aussetzt, kann sich noch zum Mitspielen entscheiden.`,
  catchingUp: 'Diese Seite holt nach, was sie verpasst hat. Vielleicht läuft schon eine Partie.',
  aboutToBegin: 'Die Partie beginnt gleich.',
  beginsSoon: (people) =>
    `Die Partie beginnt spätestens in 20 Sekunden, notfalls ohne ${few(people, 'dich')}.`,
  waitsForCheck: (people) =>
    `Die Partie wartet bis zu 90 Sekunden, bis ${few(people)} den Code geprüft ${have(people)}.`,
  waitingFor: (people) => `Warten auf ${few(people, 'dich')}.`,
  noConnectionToFew: (people) => `Keine Verbindung zu ${few(people, 'dir')}.`,
  shortage: (count, min) => `Der Tisch hat ${persons(count)}, und eine Partie braucht ${min}.`,
  shortageWithout: (people, count, min) =>
    `Ohne ${few(people, 'dich')} hat der Tisch ${persons(count)}, und eine Partie braucht ${min}.`,
  canReturn: 'Wer nur die Seite geschlossen hat, kann über den Link zurückkehren.',
  inviteMore: 'Schick diesen Link an jemanden, der mitspielen möchte',
  freeAnyway: (people) => `${seatsOf(people)} trotzdem freigeben`,

  stall:
    'Die Partie braucht Antworten von mehr Seiten, obwohl diese verbunden sind. Ihr könnt warten oder neu anfangen.',
  stallBy: (people) =>
    `Die Partie braucht Antworten von mehr Seiten und wartet auf ${few(people, 'dich')}. Ihr könnt warten oder neu anfangen.`,
  flood: (people, senders) =>
    `Die Partie wartet auf ${few(people)}: Von ${list(senders, 'dir')} kamen sehr viele Daten, die noch geladen werden. Sie geht von selbst weiter. Ihr könnt warten oder einen neuen Tisch eröffnen und wählen, wen ihr einladet.`,
  noConnectionTo: (people) => `Keine Verbindung zu ${list(people, 'dir')}.`,
  noConnectionToOthers: 'Keine Verbindung zu den anderen.',
  allNeeded: `Dieser Tisch braucht alle. ${RETURN} Ist ein Gerät verloren oder jemand endgültig weg, eröffne einen neuen Tisch.`,
  tooFewLeft: `Es sind zu wenige da. ${RETURN} Können zu wenige zurückkehren, eröffne einen neuen Tisch.`,
  leftBehind:
    'Die Plätze scheinen zu oft gewechselt zu haben, während du weg warst. Frag die anderen. Wenn sie ohne dich weiterspielen, tippe auf „Verlassen“ und „Trotzdem verlassen“ und bitte dann erneut um einen Platz.',
  listRefused: (people) =>
    `${list(people)} ${seem(people.length)} zu dieser Spielerliste Nein gesagt zu haben. Dann kann keine Partie beginnen. Wer Nein gesagt hat, kann die Seite neu laden, um noch einmal gefragt zu werden. Oder du eröffnest einen neuen Tisch.`,
  boardFailed: 'Das Spielfeld ist vielleicht veraltet, weil es nicht gezeichnet werden konnte.',
  cheatIsNeeded: 'Ohne die Seite, die betrogen hat, kann die Partie nicht weitergehen.',
  tooLong: 'Diese Partie ist zu lang geworden und kann nicht weitergehen.',
  tooLongHere: 'Diese Partie ist für diese Seite zu lang geworden.',
  seatKept:
    'Du behältst deinen Platz. Wenn die anderen diese Partie beenden können, spielst du in der nächsten wieder mit.',
  dispute:
    'Die Seiten widersprechen sich und können nicht feststellen, welche recht hat. Diese Seite zeigt, was sie gezählt hat.',
  newTable: 'Neuen Tisch eröffnen',
  newTableKeeps:
    'Er übernimmt die Siege. Jemand von euch eröffnet ihn und schickt den anderen den neuen Link.',
  newTableCarries: 'Er übernimmt auch Werte wie Chips, mit dem Stand der letzten gezählten Partie.',
  newTableDrops: 'Alles andere beginnt dort von vorn.',

  giveUp: 'Aufgeben',
  giveUpWarning:
    'Du steigst aus dieser Partie aus und behältst deinen Platz. Lass diese Seite offen: Die anderen brauchen sie.',
  yesGiveUp: 'Ja, aufgeben',
  leave: 'Verlassen',
  yesLeave: 'Ja, verlassen',
  leaveStopped: 'Der Tisch steht still. Dein Platz wird also nur frei, wenn es weitergeht.',
  leaveGivingUp: 'Du gibst diese Partie auf und gehst, wenn sie zu Ende ist.',
  leaveAfterGame: 'Du gehst, wenn die Partie zu Ende ist.',
  wayBack: 'Um zurückzukommen, musst du die anderen bitten, dich hereinzulassen.',
  closesTable: 'Das schließt den Tisch für alle.',
  voteSomebodyOut: 'Jemanden hinauswählen',
  votesNeeded: (count) => `Dafür sind ${count} Stimmen nötig. Du kannst deine nicht zurücknehmen.`,
  wouldLeaveFewer: (min) => `Eine Partie braucht ${persons(min)}, und danach wären es weniger.`,
  voteOut: (name) => `${name} hinauswählen`,
  leaving: 'Du verlässt den Tisch…',
  stayUntilSure: 'Lass diese Seite einige Sekunden offen, bis feststeht, dass du keinen Platz bekommst.',
  stayUntilFree: 'Lass diese Seite offen, bis dein Platz frei ist. So lange brauchen die anderen sie.',
  leavingStopped:
    'Der Tisch steht still, und dein Platz wird nur frei, wenn es weitergeht. Wenn es nicht weitergehen wird, wähle „Trotzdem verlassen“.',
  freeAfterGame: 'Dein Platz wird frei, wenn diese Partie zu Ende ist.',
  relayIsGone: 'Es gibt keine Verbindung zum Relay.',
  notYetAnswered: 'Die anderen haben noch nicht geantwortet.',
  leaveAndFree: (people) => `Verlassen und ${seatsOf(people)} freigeben`,
  leaveAnyway: 'Trotzdem verlassen',
  deletesKey: 'Das löscht deinen Schlüssel sofort.',
  mayStopIfSeated: 'Wenn du gerade einen Platz bekommen hast, kann das diesen Tisch für die anderen stoppen.',
  endsTable: 'Damit endet dieser Tisch für die anderen.',
  mayStopTable: 'Das kann diesen Tisch für die anderen stoppen.',
  yesLeaveAnyway: 'Ja, trotzdem verlassen',
  farewell: 'Du hast den Tisch verlassen',

  letWatch: 'Andere zuschauen lassen',
  createWatchLink: 'Link zum Zuschauen erstellen',
  endWatchLink: 'Diesen Link abschalten',
  openOnTelevision: 'Öffne ihn auf einem Fernseher oder Handy',
  watchRisk:
    'Der Link gibt keinen Platz. Wer ihn hat, kann deine Verbindung überlasten, also überleg dir, wem du ihn gibst.',
  watching: 'Du schaust aus der Sicht eines Spielers zu.',
  waitingForMaker: 'Warten auf die Person, die diesen Link erstellt hat…',
  makerIsSilent:
    'Es kommt nichts an. Wer diesen Link erstellt hat, ist vielleicht weg oder hat ihn abgeschaltet.',
  noWatching: 'Dieses Spiel hat keine Links zum Zuschauen.',
  watchUnstored: 'Dieser Browser kann keinen Link zum Zuschauen speichern.',
  watchCutOff: 'Zuschauer bekommen nichts, weil kein Relay antwortet. Diese Seite versucht es weiter.',
  watchLinkOld:
    'Dieser Link zum Zuschauen stammt von einer älteren Seite. Bitte die Person, neu zu laden und einen neuen Link zu erstellen.',
  watchLinkDamaged: 'Dieser Link zum Zuschauen ist beschädigt. Lass ihn dir noch einmal schicken.',
  storedLinkDamaged: 'Der gespeicherte Link ist beschädigt. Schalte ihn ab und erstelle einen neuen.',
} satisfies Texts);
