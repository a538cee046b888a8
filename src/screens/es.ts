/** `quorumcast/screens/es`. `texts/english.ts` has the originals, and says why some are worded as they are. */

import type { Texts } from './texts/english.ts';
import { capitalized, FEW_MAX, formOf, listIn, type People, YOU } from './texts/grammar.ts';
import { type Language, languageOf } from './texts/language.ts';

const list = (people: People): string => listIn('es', people, 'tú');
const few = (people: People): string =>
  people.length > FEW_MAX ? `${people.length} jugadores` : list(people);
const players = (count: number): string => `${count} ${formOf(count, 'jugador', 'jugadores')}`;
const victories = (count: number): string => `${count} ${formOf(count, 'victoria', 'victorias')}`;
const seatsOf = (people: People): string =>
  `${formOf(people.length, 'el asiento', 'los asientos')} de ${list(people)}`;
const pagesOf = (people: People): string =>
  `${formOf(people.length, 'La página', 'Las páginas')} de ${list(people)}`;
const have = (people: People): string => formOf(people.length, people[0] === YOU ? 'has' : 'ha', 'han');
const are = (people: People): string => formOf(people.length, 'está', 'están');
/** Makes the people the subject, since "tú" cannot follow a preposition. */
const missing = (people: People): string =>
  `${formOf(people.length, people[0] === YOU ? 'Faltas' : 'Falta', 'Faltan')} ${few(people)}`;
const awaiting = (people: People): string =>
  people.includes(YOU) ? missing(people) : `Esperando a ${few(people)}`;
const seat = (owner: string): string => (owner === YOU ? 'tu asiento' : `el asiento de ${owner}`);
const same = (isLong: boolean): string => (isLong ? 'Mismo código' : 'Mismas cifras');
const said = (people: People, digits: string): string =>
  `${list(people)} ${formOf(people.length, 'ha dicho', 'han dicho, cada uno,')} «coincide» al oír ${digits}`;
const read = (people: People): string =>
  `${list(people)}, que no ${formOf(people.length, 'puede', 'pueden')} tener estas cifras, ${formOf(people.length, 'lee', 'leen')} este código largo`;
const ASK_FOR_NEW =
  'pide a un jugador que toque «Abrir una mesa nueva» y te envíe el nuevo enlace. Esa mesa conserva las victorias.';
const RETURN = 'Quien solo haya cerrado la página puede volver con el enlace, en el mismo dispositivo.';

/** The screens in Spanish, for `language` of `mountTable`. No native speaker has checked them. */
export const es: Language = languageOf({
  locale: 'es',
  space: ' ',
  comma: ', ',
  list,

  openTable: 'Abrir una mesa',
  returnToTable: 'Volver a tu mesa',
  opening: 'Abriendo la mesa…',
  oneMoment: 'Un momento…',
  tryAgain: 'Reintentar',
  newGame: 'Empezar un juego nuevo',
  about: 'Reglas, código y enlace',
  details: 'Detalles para quien creó este juego',
  ownTab: 'Abrir el juego en su propia pestaña',
  pasteLink: 'O pega este enlace en una pestaña nueva',
  noStorageInFrame: 'Dentro de este sitio, el navegador bloquea el almacenamiento que el juego necesita.',
  insecure:
    'Este juego solo funciona en una dirección que empiece por https://, así que pide un enlace de ese tipo.',
  insecurePortal:
    'El sitio que contiene este juego no tiene HTTPS, así que el juego no puede funcionar dentro de él.',
  noWebAssembly:
    'Este juego necesita WebAssembly, y este navegador o la Content-Security-Policy de este sitio lo prohíbe.',
  tooOld: 'A este navegador le faltan funciones que el juego necesita. Actualízalo o usa otro.',
  useOtherBrowser: 'Para volver a esta mesa, abre su enlace en otro navegador y pide tu asiento.',
  removedByHost: 'El anfitrión te ha sacado de esta mesa.',
  askAgain: 'Volver a pedir asiento',
  pageClosed: 'Esta página ha cerrado su mesa.',
  reloadClosed: 'Esta página ha cerrado su mesa. Recárgala.',
  storageBlocked:
    'Este navegador bloquea el almacenamiento que el juego necesita. Permite sus cookies y datos del sitio, o sal de la ventana privada.',
  storageFull:
    'Este navegador no tiene espacio para guardar el juego. Libera espacio en este dispositivo e inténtalo de nuevo.',
  storageLater: 'Una versión más reciente del juego ha guardado esta mesa. Recarga la página.',
  unsaved: 'Este navegador no ha podido guardar el juego. Recarga la página.',
  browserRefused: 'Este navegador lo ha rechazado. Inténtalo de nuevo o recarga la página.',
  storageDamaged: 'Lo que este navegador ha guardado del juego está dañado o desactualizado.',
  fault: 'El juego ha fallado en esta página. Si vuelve a ocurrir, avisa a quien lo creó.',
  otherTab: 'Esta mesa está abierta en otra pestaña. Juega allí o ciérrala.',
  unverified: 'Esta partida no puede continuar, porque otra página ha enviado algo falso.',
  linkDamaged: 'Este enlace está dañado o incompleto. Pide al anfitrión el enlace entero.',
  linkExposed:
    'Este enlace está dañado o incompleto. Puede que haya mostrado su secreto al servidor: pide al anfitrión una invitación nueva.',
  linkLater: 'Este enlace es de una versión más reciente. Recarga esta página.',
  invalidName: 'Un nombre tiene de 1 a 32 caracteres, y ninguno invisible.',
  nameTaken: 'Alguien ya se ha unido con este nombre, o con uno que se le parece. Elige otro nombre.',
  tableFull: 'Todos los asientos están ocupados. Inténtalo de nuevo cuando alguien se haya ido.',
  seatLost: 'Los demás han liberado tu asiento, o se lo han dado a otro dispositivo.',
  cancelled: 'El anfitrión ha cerrado esta mesa. Pide un enlace nuevo.',
  declined:
    'Has dicho que no a estos jugadores, así que puede que los demás estén esperando. Toca «Reintentar» para que se te pregunte de nuevo, o toca «Salir».',
  invalidList: 'La página del anfitrión ha enviado una lista de jugadores falsa. Pide un enlace nuevo.',
  started: 'Esta mesa ya ha empezado.',
  tooFewToStart: 'No hay suficientes jugadores para empezar.',

  otherRules: 'Esta mesa tiene reglas distintas a las de esta página. Recárgala o abre una mesa nueva.',
  tooManySeats: (max) => `Esta mesa tiene más de ${max} ${formOf(max, 'asiento', 'asientos')}.`,
  seemsOtherRules:
    'Parece que esta mesa tiene reglas distintas a las de esta página. Recárgala o empieza un juego nuevo.',
  seatIsHeld:
    'Tienes un asiento aquí, y cerrar la página no lo libera. Puede que los demás necesiten que toques «Salir».',
  gameIsStuck:
    'La partida en curso necesita a todos, así que no puede terminar. Puedes abrir una mesa nueva, con las victorias.',
  isAsking: 'Esta página está pidiendo un asiento.',
  cannotPlay:
    'Si te dejan entrar, no podrás jugar, y quizá los demás tengan que esperar hasta que toques «Salir».',
  askAnyway: 'Pedir asiento de todos modos',

  copy: 'Copiar',
  copied: 'Copiado',
  copyByHand: 'Esta página no tiene permiso para copiar. Copia el enlace a mano.',
  qrCode: 'Código QR del enlace',
  localLink: 'Este enlace solo funciona en este equipo',
  shareLink: 'Compártelo solo con los jugadores',
  keepTab:
    'Deja esta pestaña abierta. El enlace abre el juego fuera de este sitio, donde puede que no se reconozca tu asiento.',
  anotherTab: 'Abrir una pestaña para otro jugador',
  connecting: 'Conectando con el repetidor…',
  noRelay: 'Ningún repetidor responde. Esta página sigue intentándolo.',
  relaysDown: (down, all) =>
    `${down} de ${all} repetidores no ${formOf(down, 'funciona', 'funcionan')}. Basta uno para jugar.`,
  refusesToConnect: 'Este navegador se niega a conectarse',
  untrusted: 'No confía en el certificado del equipo que sirve el juego. En un iPhone o iPad:',
  download: { before: 'En Safari, ', link: 'descarga el certificado', after: ' y toca «Permitir».' },
  installProfile: 'Abre Ajustes › Perfil descargado y toca «Instalar».',
  trustProfile:
    'En Ajustes › General › Información › Ajustes de confianza de certificados, activa «Local game».',
  comeBack: 'Vuelve y recarga esta página.',
  certificateRisk:
    'En otros dispositivos, impórtalo como autoridad de certificación. Hazlo solo si confías en esta red y en el dueño de ese equipo: un certificado falsificado permitiría a su autor hacerse pasar por cualquier sitio web. Después de jugar, elimínalo en Ajustes › General › VPN y gestión de dispositivos.',
  reload: 'Recargar',

  noteHost: 'anfitrión',
  noteYou: 'tú',
  noteAway: 'ausente',
  noteLeft: 'se ha ido',
  noteChecking: 'comprueba el código',
  noteDeclined: 'parece haber dicho que no',
  noteLeaving: 'se va',
  noteSitsOut: 'descansa',
  noteReady: 'a punto',
  noteNoSeat: 'sin asiento',
  noteAnew: 'empieza de cero',

  yourName: 'Tu nombre',
  sitDown: 'Sentarse',
  looking: 'Buscando la mesa…',
  loading: 'Cargando el resto del juego…',
  notLoaded:
    'Una parte de esta página no se ha cargado, y sin ella no puedes jugar. Comprueba tu conexión e inténtalo de nuevo.',
  nameKeeps: (wins) => `Con el mismo nombre conservas tus victorias: ${wins}.`,
  playedHere: '¿Ya has jugado aquí? Con el mismo nombre conservas tus victorias.',
  atTable: 'En la mesa',
  startWhenAll: 'Empieza cuando estén todos.',
  waitingForStart: 'Esperando a que el anfitrión empiece.',
  waitingForMore: (count) => `${formOf(count, 'Falta', 'Faltan')} al menos ${players(count)} más.`,
  askingHost: 'Pidiendo asiento al anfitrión…',
  roomIsFull: 'Demasiadas conexiones usan este enlace, así que nadie más puede entrar.',
  sendNewLink: 'Abre una mesa nueva y envía su enlace solo a tus jugadores.',
  askForNewLink: 'Pide un enlace nuevo al anfitrión.',
  hostIsSilent: 'El anfitrión no responde.',
  nobodyAnswers: 'Nadie responde. Pide a los jugadores que vuelvan a abrir este enlace y lo dejen abierto.',
  askHostToReturn: 'Pide al anfitrión que vuelva a esta página y la deje abierta.',
  earlierWins: (wins) => `Victorias de una mesa anterior: ${wins}.`,
  nameKeepsThem: 'Con el mismo nombre se conservan.',
  hostMustStay: 'Deja esta página abierta, o nadie podrá sentarse.',
  start: 'Empezar',
  removeSomebody: 'Sacar a alguien',
  remove: (name) => `Sacar a ${name}`,

  checkFirst: 'Comprueba antes de jugar',
  tableChanged: 'La mesa ha cambiado',
  makingDigits: 'Generando seis cifras…',
  noDigits: 'No hay cifras, y eso no es habitual.',
  heldUpBy: (people) => `Parece que se retrasan a causa de ${few(people)}.`,
  sayNone: 'Di «No tengo».',
  compareLong: 'Comparar el código largo',
  somebodyHasNone: 'Alguien no tiene cifras',
  backToDigits: 'Volver a las cifras',
  renewed: 'Has generado cifras nuevas. Un «coincide» dicho a las anteriores no cuenta.',
  unread:
    'Si no has leído en voz alta exactamente estas cifras, hazlo ahora. Un «coincide» dicho a otro código no cuenta.',
  askAtStart: (digits) =>
    `Uno de los jugadores lee esto en voz alta. Toca «Sí» solo cuando todos los de la lista hayan dicho «coincide» al oír ${digits}. Si alguien tiene otras cifras, toca «No». Si alguien no tiene cifras, todos comparan el código largo.`,
  askOtherDevice: (digits) => `Toca «Sí» solo si tu otro dispositivo ha mostrado ${digits}.`,
  askWitnesses: (people, digits) =>
    `Toca «Sí» solo si ${said(people, digits)}. Si tienes dudas, vuelve a preguntar.`,
  askOutsiders: (people) => `Toca «Sí» solo si ${read(people)}:`,
  askBoth: (witnesses, digits, outsiders) =>
    `Toca «Sí» solo si ${said(witnesses, digits)} y, además, ${read(outsiders)}:`,
  askLong: 'Pregunta a todos los de la lista: ¿ven todos este código largo?',
  allMustAnswer:
    'Todos los de la lista deben responder. No compares nada mientras alguien se haya ido o no responda. Si alguien se ha ido para siempre, hace falta una mesa nueva.',
  mayLeaveOut: (max) =>
    `Una excepción: puedes omitir ${formOf(max, 'a un solo jugador que se haya ido o no responda', `como máximo a ${max} jugadores que se hayan ido o no respondan`)}.`,
  knowOthers: (count) =>
    formOf(
      count,
      '¿Es el otro jugador una persona a la que conoces?',
      `¿Es cada uno de los otros ${count} una persona distinta a la que conoces?`,
    ),
  unanimousSafety:
    'Nadie puede amañar esta mesa, pero cualquier jugador puede detener la partida por sí solo: quien pierde puede retener el resultado, o no mover nunca. Los turnos no tienen límite de tiempo.',
  safety: (liars) =>
    `Esta mesa resiste a ${players(liars)} que ${formOf(liars, 'haga trampas o esté ausente', 'hagan trampas o estén ausentes')}, pero ${liars + 1} juntos podrían amañar o detener la partida.`,
  yesPlay: 'Sí a las dos cosas: jugar',
  yesGoOn: 'Sí a las dos cosas: seguir',
  yesConsent: 'Sí: seguir',
  no: 'No',
  refuseList: 'Rechazar esta lista',
  uncheckable: 'Esta lista no se puede comprobar',
  alone: 'Solo estás tú en ella, así que nadie puede confirmarla, y puede ser falsa.',
  nowAllNeeded: 'Ahora se necesita a todos.',
  nowOutvoted: 'Ahora no se necesita a todos, así que los demás pueden ganarte una votación.',
  nowFewerCheats: 'Ahora bastan menos tramposos para amañar la partida.',
  goOnWith: (people) => `¿Seguir con ${people.length > FEW_MAX ? 'estos ' : ''}${few(people)}?`,
  othersCanJoin: 'Aún pueden unirse otros.',
  longCodeFold: 'El código largo, por si alguien pregunta',
  areChecking: (people) => `${few(people)} ${are(people)} comprobando la lista de jugadores.`,
  mayBeChecking: (people) =>
    `Puede que ${few(people)} ${formOf(people.length, 'esté', 'estén')} comprobando la lista de jugadores.`,
  answerNone: 'Si oyes cifras, di «No tengo» y compara este código largo:',
  answerSame: 'Di «coincide» solo si oyes estas cifras:',
  gamesCounted: (games) => `Esta mesa ha contado ${games} ${formOf(games, 'partida', 'partidas')}.`,
  wins: (wins) => `Victorias: ${wins}.`,
  noWins: 'Victorias: ninguna.',
  goOnAs: (name) => `Sigues como ${name} y conservas estas victorias.`,
  madeUp: 'Si sabes que nadie ha jugado todavía, alguien se lo ha inventado: toca «No».',
  winsMatch: 'Coinciden con la última clasificación de este dispositivo.',
  winsMatchEarlier: 'Coinciden con la última clasificación de este dispositivo con otras reglas.',
  winsDiffer: 'Son distintas de la última clasificación de este dispositivo.',
  winsUnknown: 'Este dispositivo no las ha contado.',
  carryHeading: 'Valores de partidas anteriores',
  carryMatches: 'Estos valores de partidas anteriores coinciden con los últimos de este dispositivo:',
  carryDiffers: 'No coinciden con los últimos de este dispositivo.',
  carryUnknown: 'Este dispositivo no los ha contado.',
  carryUnvouched: 'Un solo jugador podría habérselos inventado.',
  carryAsk: 'Acéptalos solo si los recuerdas, o si otros dos jugadores los confirman.',
  carryOfTable: 'Para toda la mesa',
  carryDropped:
    'En tu última mesa, valores como las fichas pasaban de una partida a otra. Aquí todos empiezan de cero. Si quieres conservarlos, toca «No».',
  carrySuperseded:
    'Este dispositivo ha jugado después en otra mesa, donde valores como las fichas eran distintos.',
  carryReturn: 'Sigue aquí solo si quieres volver a estos:',
  yesAnew: 'Sí a las dos cosas: empezar de cero',
  yesCarry: 'Sí: seguir con estos valores',
  acceptCarry: 'Sé que estos valores son correctos',
  beginAnew: 'Empezar de cero en otra mesa',
  resembles: (name) =>
    `Un nombre solo se parece al de ${name}, y empezaría de cero. Su jugador debe usar ese mismo nombre, o uno claramente distinto.`,

  waitingForSeat: 'Esperando un asiento',
  noSeat: 'Sin asiento',
  readDigits: (digits) => `Lee ${digits} a la mesa una sola vez, y fíjate en quién dice «coincide».`,
  readLong: 'Lee este código largo a la mesa:',
  mayRenew:
    'Parece que la mesa o tu nombre han cambiado, así que quizá no todos tengan cifras para ti. Si acaban de dejar entrar a alguien, espera a que haya tocado «Sí».',
  renew: 'Generar cifras nuevas',
  compareAnyway: 'Si están todos, compara un código',
  compareAfterAll: 'Si al final te aceptan, compara un código',
  otherName: 'Usar otro nombre',
  seatBetweenGames:
    'Cuando los jugadores te hayan dejado entrar, recibirás tu asiento entre dos partidas. Hasta entonces esta página no cambia, así que déjala abierta.',
  seemsFull: (seats) =>
    `Parece que todos los asientos (${seats}) están ocupados, así que solo tendrás uno cuando alguien se haya ido.`,
  someSaidNo: (needed, all, refusals) =>
    `Necesitas que ${needed} de los ${all} jugadores te dejen entrar, y parece que ${refusals} ${formOf(refusals, 'ha', 'han')} dicho que no.`,
  waitForAbsent: 'Si otro está ausente, tendrás que esperarlo.',
  refused:
    'Parece que los jugadores han dicho que no, así que no tendrás asiento. Puedes tocar «Salir». Si te dicen otra cosa, deja esta página abierta: quien haya dicho que no por error puede retirarlo.',
  declinedSeat:
    'Has dicho que no a una lista con un asiento para ti, así que puede que los demás estén esperando. Recarga esta página para que se te pregunte de nuevo, o toca «Salir».',
  seemsEnded: 'Parece que esta mesa ha terminado: todos se han ido. Pide un enlace nuevo.',
  nameHasSeat: (needsOldDevice) =>
    `Parece que un jugador con este nombre tiene asiento. Si eres tú, lo recuperas con tus victorias${needsOldDevice ? ', cuando tu dispositivo anterior también haya aceptado' : ''}. Si no, usa otro nombre.`,
  oldDeviceIsSilent: `Esta mesa necesita a todos, así que tu dispositivo anterior debe dejar entrar a este, y no ha generado cifras. Abre el enlace también allí. Si ya está abierto allí, compara el código largo. Si lo has perdido, ${ASK_FOR_NEW}`,
  noDigitsFrom: (people) =>
    `No hay cifras de ${few(people)}. Si ${are(people)} aquí, compara el código largo. Si no, nadie entra hasta que ${formOf(people.length, 'vuelva', 'vuelvan')}. Si se ${have(people)} ido para siempre, ${ASK_FOR_NEW}`,

  manyWouldJoin: (count) => `${count} personas quieren unirse`,
  wouldJoin: (name) => `${name} quiere unirse`,
  deviceWouldJoin: (owner) => `Otro dispositivo pide ${seat(owner)}`,
  asksToJoin: (name) => `${name} pide unirse.`,
  deviceAsks: (owner) => `Otro dispositivo pide ${seat(owner)}.`,
  hearLong: (name) => `¿Lee ${name} este código largo?`,
  hearDigits: (name) => `Si oyes a ${name} leer estas cifras, di «coincide».`,
  notYourDevice: (isLong) =>
    `Si no es tu propio dispositivo nuevo, dilo, y no leas ${isLong ? 'este código' : 'estas cifras'} en voz alta.`,
  letIn: (name, isLong) => `${same(isLong)}: dejar entrar a ${name}`,
  giveSeat: (owner, isLong) => `${same(isLong)}: darle ${seat(owner)}`,
  refuse: (name) => `No: rechazar a ${name}`,
  refuseDevice: 'No: rechazar este dispositivo',
  refusedByYou: 'Personas que has rechazado',
  refusedByOthers: 'Personas que otros parecen haber rechazado',
  undoRefusal: (name) => `Retirar el no a ${name}`,
  seatInUse: 'El dispositivo anterior parece seguir conectado.',
  takesWins: (wins) => `Este nombre hereda ${victories(wins)} de un antiguo jugador.`,
  takesCarry: 'Este nombre hereda lo que un antiguo jugador tenía en el juego.',
  takesNoCarry: (people) => `Este nombre empieza de cero, y no hereda nada de ${few(people)}.`,
  oldDeviceNeeded:
    'Esta mesa necesita a todos, así que el dispositivo anterior debe volver y aceptar. Si se ha perdido, abre una mesa nueva.',
  nobodyIn: (people) =>
    `No se puede dejar entrar a nadie mientras ${few(people)} ${formOf(people.length, 'esté ausente', 'estén ausentes')}.`,
  seatsTaken: (seats) =>
    formOf(seats, 'El único asiento está ocupado.', `Los ${seats} asientos están ocupados.`),
  saidNo: (people) => `Parece que ${few(people)} ${have(people)} dicho que no.`,
  tooFewToAgree: 'En ese caso, no quedan suficientes para aceptar.',
  agreed: (count, needed) =>
    `${formOf(count, 'Ha', 'Han')} aceptado ${count} de los ${needed} jugadores necesarios.`,
  tooManyLetIn: (count, free) =>
    `Se ha dejado entrar a ${count} ${formOf(count, 'persona', 'personas')}, pero la mesa tiene ${free} ${formOf(free, 'asiento libre', 'asientos libres')}.`,
  seatAfterGame: (name) => `${name} recibirá el asiento después de esta partida.`,
  seatSoon: (name) => `${name} recibirá el asiento en un momento.`,
  typeCode: '¿Falta algún amigo abajo? Escribe el código largo de su pantalla',
  find: 'Buscar',
  malformedCode: 'Un código largo tiene 16 letras y cifras.',
  unknownCode: 'Todavía nadie pide entrar con este código. Si sigue así, vuelve a comparar el código.',

  board: 'Juego',
  preparing: 'Preparando la partida…',
  shuffling: 'Barajando…',
  delayedBy: awaiting,
  halted: 'La partida no puede continuar por ahora.',
  begunWithout: 'Esta partida ha empezado sin ti. Puedes jugar la siguiente.',
  cutOff: 'Esta página ha perdido la conexión.',
  unconfirmed: 'No todas las páginas han confirmado este resultado.',
  gaveUp: (people) => capitalized(`${list(people)} ${have(people)} abandonado.`),
  stay: 'Deja esta página abierta: los demás la necesitan.',
  formerPlayer: 'un antiguo jugador',
  cheated: (people) =>
    `${pagesOf(people)} ${have(people)} intentado hacer trampas, y las demás lo han rechazado.`,
  silentAtStart: (people) => `${pagesOf(people)} no ${have(people)} respondido al principio.`,
  nothingDealt: 'No se ha repartido nada, y nadie suma una victoria.',

  beforeFirstGame: 'Antes de la primera partida',
  calledOff: (game) => `Partida ${game} anulada`,
  gameOver: (game) => `Partida ${game} terminada`,
  nobodyWins: 'No gana nadie',
  youWin: '¡Has ganado!',
  winners: (people) => `${formOf(people.length, 'Gana', 'Ganan')} ${few(people)}`,
  standings: 'Clasificación',
  score: 'Puntos',
  winCount: victories,
  winsOf: (name, wins) => `${name} ${wins}`,
  left: (people) => `${list(people)} se ${have(people)} ido.`,
  joined: (people) => `${list(people)} se ${have(people)} unido.`,
  back: (people) => `${list(people)} ${have(people)} vuelto.`,
  changedDevices: (people) => `${list(people)} ${have(people)} cambiado de dispositivo.`,

  play: 'Jugar',
  playAgain: 'Jugar otra vez',
  ready: 'Vas a jugar',
  sitOut: 'Descansar',
  sittingOut: 'Descansas',
  playWithout: (people) => `Jugar sin ${list(people)}`,
  playAgainWithout: (people) => `Jugar otra vez sin ${list(people)}`,
  goOnWithout: (people) => `Seguir sin ${list(people)}`,
  votesToFree: (seats) => `Así votas por liberar ${formOf(seats, 'su asiento', 'sus asientos')}.`,
  sending: 'Enviando tu elección…',
  waitingToConnect: (people) =>
    `Esperando a que ${few(people)} se ${formOf(people.length, 'conecte', 'conecten')}.`,
  waitingToCheck: (people) =>
    `Esperando a que ${few(people)} ${formOf(people.length, 'compruebe', 'comprueben')} el código.`,
  tooFewHere: (min) => `No hay suficientes jugadores: una partida necesita ${min}.`,
  tooFewWilling: (min) => `Una partida necesita ${players(min)}. Quien descansa aún puede decidir jugar.`,
  catchingUp: 'Esta página se está poniendo al día. Puede que ya haya empezado una partida.',
  aboutToBegin: 'La partida está a punto de empezar.',
  beginsSoon: (people) => `${missing(people)}. La partida empieza de todos modos en 20 segundos como máximo.`,
  waitsForCheck: (people) =>
    `La partida espera hasta 90 segundos a que ${few(people)} ${formOf(people.length, 'compruebe', 'comprueben')} el código.`,
  waitingFor: (people) => `${awaiting(people)}.`,
  noConnectionToFew: (people) => `Sin conexión con ${few(people)}.`,
  shortage: (count, min) => `La mesa tiene ${players(count)}, y una partida necesita ${min}.`,
  shortageWithout: (people, count, min) =>
    `Sin ${few(people)}, la mesa tiene ${players(count)}, y una partida necesita ${min}.`,
  canReturn: 'Quien solo haya cerrado la página puede volver con el enlace.',
  inviteMore: 'Envía este enlace a quien quiera unirse',
  freeAnyway: (people) => `Liberar ${seatsOf(people)} de todos modos`,

  stall:
    'La partida necesita que respondan más páginas, aunque están conectadas. Puedes esperar o empezar de nuevo.',
  stallBy: (people) =>
    `La partida necesita que respondan más páginas. ${missing(people)}. Puedes esperar o empezar de nuevo.`,
  flood: (people, senders) =>
    `La partida espera a que ${few(people)} se ${formOf(people.length, 'ponga', 'pongan')} al día, porque ${list(senders)} ${have(senders)} enviado muchos datos. Continuará sola. Puedes esperar, o abrir una mesa nueva y elegir a quién invitas.`,
  noConnectionTo: (people) => `Sin conexión con ${list(people)}.`,
  noConnectionToOthers: 'Sin conexión con los demás.',
  allNeeded: `Esta mesa necesita a todos. ${RETURN} Si se ha perdido un dispositivo, o alguien se ha ido para siempre, abre una mesa nueva.`,
  tooFewLeft: `No hay suficientes jugadores. ${RETURN} Si no pueden volver suficientes, abre una mesa nueva.`,
  leftBehind:
    'Parece que los asientos han cambiado demasiadas veces mientras no estabas. Pregunta a los demás. Si siguen jugando sin ti, toca «Salir» y «Salir de todos modos», y luego vuelve a pedir unirte.',
  listRefused: (people) =>
    `Parece que ${list(people)} ${have(people)} dicho que no a esta lista de jugadores. En ese caso, no puede empezar ninguna partida. Quien haya dicho que no puede recargar la página para que se le pregunte de nuevo. O puedes abrir una mesa nueva.`,
  boardFailed: 'Puede que el tablero no esté al día, porque no se ha podido dibujar.',
  cheatIsNeeded: 'La partida no puede continuar sin la página que ha hecho trampas.',
  tooLong: 'Esta partida se ha hecho demasiado larga y no puede continuar.',
  tooLongHere: 'Esta partida se ha hecho demasiado larga para esta página.',
  seatKept:
    'Conservas tu asiento. Si los demás pueden terminar esta partida, volverás a jugar en la siguiente.',
  dispute:
    'Las páginas no coinciden, y no pueden saber cuál tiene razón. Esta página muestra lo que ha contado.',
  newTable: 'Abrir una mesa nueva',
  newTableKeeps: 'Conserva las victorias. Un jugador la abre y envía el nuevo enlace a los demás.',
  newTableCarries:
    'También conserva valores como las fichas, tal como quedaron en la última partida contada.',
  newTableDrops: 'Todo lo demás empieza allí de cero.',

  giveUp: 'Abandonar',
  giveUpWarning:
    'Te retiras de esta partida y conservas tu asiento. Deja esta página abierta: los demás la necesitan.',
  yesGiveUp: 'Sí, abandonar',
  leave: 'Salir',
  yesLeave: 'Sí, salir',
  leaveStopped: 'La mesa se ha detenido, así que tu asiento solo quedará libre si continúa.',
  leaveGivingUp: 'Abandonas esta partida, y saldrás cuando haya terminado.',
  leaveAfterGame: 'Saldrás cuando la partida haya terminado.',
  wayBack: 'Para volver, tendrás que pedir a los demás que te dejen entrar.',
  closesTable: 'Esto cierra la mesa para todos.',
  voteSomebodyOut: 'Votar para expulsar a alguien',
  votesNeeded: (count) => `Hacen falta los votos de ${players(count)}. No podrás retirar el tuyo.`,
  wouldLeaveFewer: (min) => `Una partida necesita ${players(min)}, y quedarían menos.`,
  voteOut: (name) => `Votar para expulsar a ${name}`,
  leaving: 'Saliendo de la mesa…',
  stayUntilSure: 'Deja esta página abierta unos segundos, hasta que sea seguro que no recibes asiento.',
  stayUntilFree:
    'Deja esta página abierta hasta que tu asiento quede libre. Los demás la necesitan hasta entonces.',
  leavingStopped:
    'La mesa se ha detenido, y tu asiento solo quedará libre si continúa. Si no va a continuar, elige «Salir de todos modos».',
  freeAfterGame: 'Tu asiento quedará libre cuando termine esta partida.',
  relayIsGone: 'No hay conexión con el repetidor.',
  notYetAnswered: 'Los demás aún no han respondido.',
  leaveAndFree: (people) => `Salir y liberar ${seatsOf(people)}`,
  leaveAnyway: 'Salir de todos modos',
  deletesKey: 'Esto borra tu clave de inmediato.',
  mayStopIfSeated: 'Si acaban de darte un asiento, eso puede detener esta mesa para los demás.',
  endsTable: 'Eso pone fin a esta mesa para los demás.',
  mayStopTable: 'Eso puede detener esta mesa para los demás.',
  yesLeaveAnyway: 'Sí, salir de todos modos',
  farewell: 'Has salido de la mesa',

  letWatch: 'Dejar que otros miren',
  createWatchLink: 'Crear un enlace para espectadores',
  endWatchLink: 'Desactivar este enlace',
  openOnTelevision: 'Ábrelo en un televisor o un teléfono',
  watchRisk:
    'El enlace no da asiento. Quien lo tenga puede saturar tu conexión, así que elige bien a quién se lo das.',
  watching: 'Estás viendo la vista de un jugador.',
  waitingForMaker: 'Esperando al jugador que creó este enlace…',
  makerIsSilent: 'No llega nada. Puede que quien creó este enlace esté ausente, o que lo haya desactivado.',
  noWatching: 'Este juego no tiene enlaces para espectadores.',
  watchUnstored: 'Este navegador no puede guardar un enlace para espectadores.',
  watchCutOff:
    'Los espectadores no reciben nada, porque ningún repetidor responde. Esta página sigue intentándolo.',
  watchLinkOld:
    'Este enlace para espectadores viene de una página más antigua. Pide al jugador que recargue y cree un enlace nuevo.',
  watchLinkDamaged: 'Este enlace para espectadores está dañado. Vuelve a pedírselo al jugador.',
  storedLinkDamaged: 'El enlace guardado está dañado. Desactívalo y crea uno nuevo.',
} satisfies Texts);
