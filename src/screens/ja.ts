/** `quorumcast/screens/ja`. `texts/english.ts` has the originals, and says why some are worded as they are. */

import type { Texts } from './texts/english.ts';
import { FEW_MAX, listIn, type People, YOU } from './texts/grammar.ts';
import { type Language, languageOf } from './texts/language.ts';

const list = (people: People): string => listIn('ja', people, 'あなた');
const few = (people: People): string =>
  people.length > FEW_MAX ? `${people.length}人のプレイヤー` : list(people);
/** Says "all of them" aloud, since a list has no plural. */
const each = (people: People): string => `${list(people)}${people.length > 1 ? 'の全員' : ''}`;
const seat = (owner: string): string => `${owner === YOU ? 'あなた' : owner}の席`;
const same = (isLong: boolean): string => `${isLong ? 'コード' : '数字'}が同じ`;
const said = (people: People, digits: string): string => `${each(people)}が ${digits} に「同じ」と答え`;
const read = (people: People): string => `この数字を持てない${each(people)}が次の長いコードを読み上げた`;
const ONLY_YES = '場合にのみ「はい」をタップしてください';
const ASK_FOR_NEW =
  'プレイヤーに「新しいテーブルを開く」をタップしてもらい、新しいリンクを送ってもらってください。そのテーブルには勝利数が引き継がれます。';
const RETURN = 'ページを閉じただけの人は、同じ端末でリンクから戻れます。';

/** The screens in Japanese, for `language` of `mountTable`. No native speaker has checked them. */
export const ja: Language = languageOf({
  locale: 'ja',
  space: '',
  comma: '、',
  list,

  openTable: 'テーブルを開く',
  returnToTable: '自分のテーブルに戻る',
  opening: 'テーブルを開いています…',
  oneMoment: '少々お待ちください…',
  tryAgain: '再試行',
  newGame: '新しいゲームを始める',
  about: 'ルール、コード、リンク',
  details: 'このゲームの作者向けの詳細',
  ownTab: 'ゲームを別のタブで開く',
  pasteLink: 'または、このリンクを新しいタブに貼り付けてください',
  noStorageInFrame: 'このサイトの中では、ゲームに必要なストレージをブラウザがブロックしています。',
  insecure: 'このゲームは https:// で始まるアドレスでしか動きません。そのようなリンクをもらってください。',
  insecurePortal: 'このゲームを埋め込んでいるサイトがHTTPSではないため、その中ではゲームを実行できません。',
  noWebAssembly:
    'このゲームにはWebAssemblyが必要ですが、このブラウザかこのサイトのContent-Security-Policyで禁止されています。',
  tooOld: 'このブラウザにはゲームに必要な機能がありません。更新するか、別のブラウザを使ってください。',
  useOtherBrowser: 'このテーブルに戻るには、別のブラウザでリンクを開き、自分の席を申請してください。',
  removedByHost: 'ホストがあなたをこのテーブルから外しました。',
  askAgain: 'もう一度席を申請する',
  pageClosed: 'このページはテーブルを閉じました。',
  reloadClosed: 'このページはテーブルを閉じました。再読み込みしてください。',
  storageBlocked:
    'ゲームに必要なストレージをブラウザがブロックしています。Cookieとサイトデータを許可するか、プライベートウィンドウを終了してください。',
  storageFull:
    'ブラウザにゲームを保存する空きがありません。この端末の空き容量を増やして、もう一度お試しください。',
  storageLater:
    'このテーブルは、より新しいバージョンのゲームで保存されています。ページを再読み込みしてください。',
  unsaved: 'ブラウザがゲームを保存できませんでした。ページを再読み込みしてください。',
  browserRefused: 'ブラウザがこの操作を拒否しました。もう一度試すか、ページを再読み込みしてください。',
  storageDamaged: 'このブラウザに保存されたゲームのデータは、壊れているか古くなっています。',
  fault: 'このページでゲームにエラーが起きました。また起きる場合は、作者に知らせてください。',
  otherTab: 'このテーブルは別のタブで開かれています。そちらで遊ぶか、そのタブを閉じてください。',
  unverified: '別のページが不正なデータを送ったため、このゲームは続けられません。',
  linkDamaged: 'このリンクは壊れているか、途中で切れています。ホストに完全なリンクをもらってください。',
  linkExposed:
    'このリンクは壊れているか、途中で切れています。リンクの秘密がサーバーに伝わった可能性があります。ホストに新しい招待をもらってください。',
  linkLater: 'このリンクは、より新しいバージョンのものです。このページを再読み込みしてください。',
  invalidName: '名前は1〜32文字で、見えない文字は使えません。',
  nameTaken: 'この名前、またはよく似た名前の人がすでに参加しています。別の名前を選んでください。',
  tableFull: '満席です。誰かが退席してから、もう一度お試しください。',
  seatLost: 'ほかのプレイヤーがあなたの席を空けたか、別の端末に渡しました。',
  cancelled: 'ホストがこのテーブルを閉じました。新しいリンクをもらってください。',
  declined:
    'あなたがこの顔ぶれを拒否したため、ほかの人が待っているかもしれません。「再試行」をタップして確認をやり直すか、「退席」をタップしてください。',
  invalidList: 'ホストのページが不正なプレイヤーリストを送りました。新しいリンクをもらってください。',
  started: 'このテーブルはすでに始まっています。',
  tooFewToStart: '人数が足りないため開始できません。',

  otherRules:
    'このテーブルのルールは、このページと異なります。再読み込みするか、新しいテーブルを開いてください。',
  tooManySeats: (max) => `このテーブルの席数は${max}を超えています。`,
  seemsOtherRules:
    'このテーブルのルールは、このページと異なるようです。再読み込みするか、新しいゲームを始めてください。',
  seatIsHeld:
    'ここにはあなたの席があり、ページを閉じても空きません。ほかの人のために「退席」をタップする必要があるかもしれません。',
  gameIsStuck:
    '進行中のゲームには全員が必要なため、終了できません。勝利数を引き継いで新しいテーブルを開けます。',
  isAsking: 'このページは席を申請中です。',
  cannotPlay:
    '参加を認められても遊ぶことはできず、あなたが「退席」をタップするまでほかの人が待たされるかもしれません。',
  askAnyway: 'それでも席を申請する',

  copy: 'コピー',
  copied: 'コピー済み',
  copyByHand: 'このページにはコピーの権限がありません。リンクを手動でコピーしてください。',
  qrCode: 'リンクのQRコード',
  localLink: 'このリンクはこのコンピューターでのみ使えます',
  shareLink: 'プレイヤーにだけ共有してください',
  keepTab:
    'このタブは開いたままにしてください。リンクはこのサイトの外でゲームを開くため、そこではあなたの席が認識されないことがあります。',
  anotherTab: '別のプレイヤー用のタブを開く',
  connecting: '中継サーバーに接続しています…',
  noRelay: '中継サーバーが応答しません。接続を試し続けます。',
  relaysDown: (down, all) => `中継サーバー${all}台のうち${down}台が停止しています。1台あれば遊べます。`,
  refusesToConnect: 'このブラウザが接続を拒否しています',
  untrusted: 'ゲームを配信しているコンピューターの証明書が信頼されていません。iPhoneやiPadの場合：',
  download: { before: 'Safariで', link: '証明書をダウンロード', after: 'し、「許可」をタップします。' },
  installProfile: '設定 › プロファイルがダウンロード済み を開き、「インストール」をタップします。',
  trustProfile: '設定 › 一般 › 情報 › 証明書信頼設定 で、「Local game」をオンにします。',
  comeBack: 'このページに戻り、再読み込みします。',
  certificateRisk:
    'ほかの端末では、認証局としてインポートしてください。このネットワークと、そのコンピューターの持ち主を信頼できる場合にのみ行ってください。偽の証明書があると、その作成者はどのウェブサイトにもなりすませます。ゲームの後は、設定 › 一般 › VPNとデバイス管理 で削除してください。',
  reload: '再読み込み',

  noteHost: 'ホスト',
  noteYou: 'あなた',
  noteAway: '不在',
  noteLeft: '退席済み',
  noteChecking: 'コード確認中',
  noteDeclined: '拒否した模様',
  noteLeaving: '退席中',
  noteSitsOut: '休み',
  noteReady: '準備完了',
  noteNoSeat: '席なし',
  noteAnew: '最初から',

  yourName: 'あなたの名前',
  sitDown: '席に着く',
  looking: 'テーブルを探しています…',
  loading: 'ゲームの残りを読み込んでいます…',
  notLoaded:
    'このページの一部が読み込まれていないため、プレイできません。接続を確認して、もう一度お試しください。',
  nameKeeps: (wins) => `同じ名前なら勝利数を引き継げます：${wins}。`,
  playedHere: 'ここで遊んだことがありますか？同じ名前なら勝利数を引き継げます。',
  atTable: '参加者',
  startWhenAll: '全員そろったら開始してください。',
  waitingForStart: 'ホストが開始するのを待っています。',
  waitingForMore: (count) => `少なくともあと${count}人必要です。`,
  askingHost: 'ホストに席を申請しています…',
  roomIsFull: 'このリンクへの接続が多すぎるため、これ以上参加できません。',
  sendNewLink: '新しいテーブルを開き、そのリンクを一緒に遊ぶ人だけに送ってください。',
  askForNewLink: 'ホストに新しいリンクを頼んでください。',
  hostIsSilent: 'ホストが応答しません。',
  nobodyAnswers:
    '誰も応答しません。プレイヤーに、このリンクをもう一度開いて、開いたままにするよう頼んでください。',
  askHostToReturn: 'ホストに、このページに戻って開いたままにするよう頼んでください。',
  earlierWins: (wins) => `以前のテーブルの勝利数：${wins}。`,
  nameKeepsThem: '同じ名前なら引き継げます。',
  hostMustStay: 'このページを開いたままにしてください。閉じると誰も席に着けません。',
  start: '開始',
  removeSomebody: '参加者を外す',
  remove: (name) => `${name}を外す`,

  checkFirst: '遊ぶ前に確認してください',
  tableChanged: 'テーブルが変わりました',
  makingDigits: '6桁の数字を作成しています…',
  noDigits: '数字がありません。これは通常起こらないことです。',
  heldUpBy: (people) => `${few(people)}のところで止まっているようです。`,
  sayNone: '「数字がない」と言ってください。',
  compareLong: '長いコードを照合する',
  somebodyHasNone: '数字がない人がいる',
  backToDigits: '数字に戻る',
  renewed: '新しい数字を作成しました。以前の数字に対する「同じ」は無効です。',
  unread:
    'まさにこの数字をまだ読み上げていなければ、今読み上げてください。別のコードに対する「同じ」は無効です。',
  askAtStart: (digits) =>
    `誰か1人がこれを読み上げます。リストの全員が ${digits} に「同じ」と答えてから「はい」をタップしてください。1人でも数字が違えば「いいえ」をタップしてください。1人でも数字がなければ、全員で長いコードを照合します。`,
  askOtherDevice: (digits) => `あなたのもう一方の端末に ${digits} と表示された${ONLY_YES}。`,
  askWitnesses: (people, digits) =>
    `${said(people, digits)}た${ONLY_YES}。確かでなければ、もう一度聞いてください。`,
  askOutsiders: (people) => `${read(people)}${ONLY_YES}：`,
  askBoth: (witnesses, digits, outsiders) =>
    `${said(witnesses, digits)}、かつ、${read(outsiders)}${ONLY_YES}：`,
  askLong: 'リストの全員に聞いてください。全員にこの長いコードが表示されていますか？',
  allMustAnswer:
    'リストの全員が答える必要があります。いない人や答えない人が1人でもいる間は、何も照合しないでください。もう戻らない人がいる場合は、新しいテーブルが必要です。',
  mayLeaveOut: (max) => `例外が1つあります。いない人や答えない人は、合計${max}人までなら除いてかまいません。`,
  knowOthers: (count) =>
    count === 1
      ? '相手のプレイヤーは、あなたの知っている人ですか？'
      : `ほかの${count}人は、それぞれ別の人で、全員あなたの知っている人ですか？`,
  unanimousSafety:
    'このテーブルでは誰も不正操作できませんが、どのプレイヤーも1人でゲームを止められます。負けた人が結果を確定させなかったり、いつまでも手を打たなかったりできます。手番に制限時間はありません。',
  safety: (liars) =>
    `このテーブルは、不正をする人や不在の人が合計${liars}人までなら耐えられますが、${liars + 1}人が組むとゲームを不正操作したり止めたりできます。`,
  yesPlay: '両方とも「はい」：遊ぶ',
  yesGoOn: '両方とも「はい」：続ける',
  yesConsent: 'はい：続ける',
  no: 'いいえ',
  refuseList: 'このリストを拒否する',
  uncheckable: 'このリストは確認できません',
  alone: 'リストにはあなたしかいないため、誰も裏付けることができず、偽造の可能性があります。',
  nowAllNeeded: 'これからは全員が必要です。',
  nowOutvoted: 'これからは全員が必要なわけではないため、ほかの人が多数決であなたに勝てます。',
  nowFewerCheats: 'これからは、より少ない人数でゲームを不正操作できます。',
  goOnWith: (people) => `${people.length > FEW_MAX ? 'この' : ''}${few(people)}と続けますか？`,
  othersCanJoin: 'ほかの人もまだ参加できます。',
  longCodeFold: '聞かれたときのための長いコード',
  areChecking: (people) => `${few(people)}がプレイヤーリストを確認しています。`,
  mayBeChecking: (people) => `${few(people)}がプレイヤーリストを確認しているかもしれません。`,
  answerNone: '数字が聞こえたら「数字がない」と言い、この長いコードを照合してください：',
  answerSame: 'この数字に対してだけ「同じ」と答えてください：',
  gamesCounted: (games) => `このテーブルには${games}回のゲームが記録されています。`,
  wins: (wins) => `勝利数：${wins}。`,
  noWins: '勝利数：なし。',
  goOnAs: (name) => `あなたは${name}として続け、この勝利数を引き継ぎます。`,
  madeUp:
    'まだ誰も遊んでいないと分かっているなら、これは誰かのでっち上げです。「いいえ」をタップしてください。',
  winsMatch: 'この端末の最新の成績と一致しています。',
  winsMatchEarlier: 'この端末にある、別のルールでの最新の成績と一致しています。',
  winsDiffer: 'この端末の最新の成績と異なります。',
  winsUnknown: 'この端末はこの勝利数を記録していません。',
  carryHeading: 'これまでのゲームの持ち越し',
  carryMatches: '次の持ち越しの値は、この端末の最新の記録と一致しています。',
  carryDiffers: 'この端末の最新の記録とは異なります。',
  carryUnknown: 'この端末はこの値を記録していません。',
  carryUnvouched: '1人のプレイヤーがでっち上げた可能性があります。',
  carryAsk: '自分で覚えているか、ほかの2人のプレイヤーが正しいと認めた場合にのみ受け入れてください。',
  carryOfTable: 'テーブル全体',
  carryDropped:
    '前のテーブルでは、チップなどの値が持ち越されていました。ここでは全員が最初からになります。値を残したい場合は「いいえ」をタップしてください。',
  carrySuperseded: 'この端末はその後、チップなどの値が異なる別のテーブルでプレイしました。',
  carryReturn: '次の値に戻りたい場合にだけ、ここで続けてください：',
  yesAnew: '両方とも「はい」：最初から始める',
  yesCarry: 'はい：この値で続ける',
  acceptCarry: 'この値が正しいと確認しました',
  beginAnew: '別のテーブルで最初から始める',
  resembles: (name) =>
    `${name}に似ているだけの名前があり、このままでは最初からになります。まったく同じ名前か、はっきり違う名前を使う必要があります。`,

  waitingForSeat: '席を待っています',
  noSeat: '席に着けません',
  readDigits: (digits) =>
    `${digits} をテーブルの全員に1回だけ読み上げ、誰が「同じ」と答えたか覚えておいてください。`,
  readLong: 'この長いコードをテーブルの全員に読み上げてください：',
  mayRenew:
    'テーブルかあなたの名前が変わったようなので、あなた用の数字がない人がいるかもしれません。参加を認められたばかりの人がいる場合は、その人が「はい」をタップするまで待ってください。',
  renew: '新しい数字を作成する',
  compareAnyway: '全員いるなら、コードを照合する',
  compareAfterAll: 'やはり参加を認められる場合は、コードを照合',
  otherName: '別の名前を使う',
  seatBetweenGames:
    'プレイヤーが参加を認めると、ゲームとゲームの間に席に着けます。それまでこのページは変わらないので、開いたままにしてください。',
  seemsFull: (seats) => `${seats}席すべてが埋まっているようです。誰かが退席するまで席に着けません。`,
  someSaidNo: (needed, all, refusals) =>
    `参加には${all}人中${needed}人の承認が必要で、${refusals}人が拒否したようです。`,
  waitForAbsent: 'ほかに不在の人がいる場合は、その人を待つ必要があります。',
  refused:
    'プレイヤーが拒否したようなので、席には着けません。「退席」をタップできます。そうではないと言われた場合は、このページを開いたままにしてください。間違えて拒否した人は、それを取り消せます。',
  declinedSeat:
    'あなたの席があるリストを拒否したため、ほかの人が待っているかもしれません。このページを再読み込みして確認をやり直すか、「退席」をタップしてください。',
  seemsEnded: 'このテーブルは終了したようです。全員が退席しました。新しいリンクをもらってください。',
  nameHasSeat: (needsOldDevice) =>
    `この名前のプレイヤーの席があるようです。あなた自身なら、${needsOldDevice ? '以前の端末も承認した後に、' : ''}勝利数とともに席を取り戻せます。違う場合は、別の名前を使ってください。`,
  oldDeviceIsSilent: `このテーブルには全員が必要なため、以前の端末がこの端末を承認する必要がありますが、以前の端末は数字を作成していません。そちらでもリンクを開いてください。すでに開いている場合は、長いコードを照合してください。端末をなくした場合は、${ASK_FOR_NEW}`,
  noDigitsFrom: (people) =>
    `${few(people)}から数字が届きません。その場にいるなら、長いコードを照合してください。いないなら、戻るまで誰も参加できません。もう戻らない場合は、${ASK_FOR_NEW}`,

  manyWouldJoin: (count) => `${count}人が参加を希望しています`,
  wouldJoin: (name) => `${name}が参加を希望しています`,
  deviceWouldJoin: (owner) => `別の端末が${seat(owner)}を求めています`,
  asksToJoin: (name) => `${name}が参加を希望しています。`,
  deviceAsks: (owner) => `別の端末が${seat(owner)}を求めています。`,
  hearLong: (name) => `${name}が読み上げるのは、この長いコードですか？`,
  hearDigits: (name) => `${name}がこの数字を読み上げるのが聞こえたら、「同じ」と答えてください。`,
  notYourDevice: (isLong) =>
    `あなた自身の新しい端末でなければ、そう伝え、この${isLong ? 'コード' : '数字'}は読み上げないでください。`,
  letIn: (name, isLong) => `${same(isLong)}：${name}の参加を認める`,
  giveSeat: (owner, isLong) => `${same(isLong)}：この端末に${seat(owner)}を渡す`,
  refuse: (name) => `いいえ：${name}を拒否する`,
  refuseDevice: 'いいえ：この端末を拒否する',
  refusedByYou: 'あなたが拒否した人',
  refusedByOthers: 'ほかの人が拒否したらしい人',
  undoRefusal: (name) => `${name}への拒否を取り消す`,
  seatInUse: '以前の端末はまだ接続中のようです。',
  takesWins: (wins) => `この名前は、以前のプレイヤーの${wins}勝を引き継ぎます。`,
  takesCarry: 'この名前は、以前のプレイヤーがゲームで持っていたものを引き継ぎます。',
  takesNoCarry: (people) => `この名前は最初から始まり、${few(people)}からは何も引き継ぎません。`,
  oldDeviceNeeded:
    'このテーブルには全員が必要なため、以前の端末が戻って承認する必要があります。端末をなくした場合は、新しいテーブルを開いてください。',
  nobodyIn: (people) => `${few(people)}が不在の間は、誰の参加も認められません。`,
  seatsTaken: (seats) => `${seats}席すべてが埋まっています。`,
  saidNo: (people) => `${few(people)}が拒否したようです。`,
  tooFewToAgree: 'その場合、承認できる人数が足りません。',
  agreed: (count, needed) => `必要な${needed}人のうち${count}人が承認しました。`,
  tooManyLetIn: (count, free) => `${count}人の参加が認められましたが、空席は${free}席です。`,
  seatAfterGame: (name) => `${name}はこのゲームの後で席に着きます。`,
  seatSoon: (name) => `${name}はまもなく席に着きます。`,
  typeCode: '下に友達が見当たりませんか？その人の画面の長いコードを入力してください',
  find: '探す',
  malformedCode: '長いコードは16文字の英数字です。',
  unknownCode: 'このコードで申請している人はまだいません。変わらなければ、コードをもう一度照合してください。',

  board: 'ゲーム',
  preparing: 'ゲームを準備しています…',
  shuffling: 'シャッフルしています…',
  delayedBy: (people) => `${few(people)}を待っています`,
  halted: '現在、ゲームを続けられません。',
  begunWithout: 'このゲームはあなた抜きで始まりました。次のゲームから参加できます。',
  cutOff: 'このページの接続が切れました。',
  unconfirmed: 'この結果をまだ確定していないページがあります。',
  gaveUp: (people) => `${list(people)}が降参しました。`,
  stay: 'ほかの人に必要なので、このページは開いたままにしてください。',
  formerPlayer: '以前のプレイヤー',
  cheated: (people) => `${list(people)}のページが不正を試み、ほかのページがそれを拒否しました。`,
  silentAtStart: (people) => `${list(people)}のページが開始時に応答しませんでした。`,
  nothingDealt: '何も配られておらず、誰の勝ちにもなりません。',

  beforeFirstGame: '最初のゲームの前',
  calledOff: (game) => `第${game}ゲームは中止`,
  gameOver: (game) => `第${game}ゲーム終了`,
  nobodyWins: '勝者なし',
  youWin: 'あなたの勝ち！',
  winners: (people) => `${few(people)}の勝ち`,
  standings: '成績',
  score: '得点',
  winCount: (wins) => `${wins}勝`,
  winsOf: (name, wins) => `${name} ${wins}勝`,
  left: (people) => `${list(people)}が退席しました。`,
  joined: (people) => `${list(people)}が参加しました。`,
  back: (people) => `${list(people)}が戻りました。`,
  changedDevices: (people) => `${list(people)}が端末を変えました。`,

  play: '遊ぶ',
  playAgain: 'もう一度遊ぶ',
  ready: '準備完了',
  sitOut: '1回休む',
  sittingOut: '休み中',
  playWithout: (people) => `${list(people)}抜きで遊ぶ`,
  playAgainWithout: (people) => `${list(people)}抜きでもう一度遊ぶ`,
  goOnWithout: (people) => `${list(people)}抜きで続ける`,
  votesToFree: () => 'その席を空けることに投票します。',
  sending: '選択を送信しています…',
  waitingToConnect: (people) => `${few(people)}の接続を待っています。`,
  waitingToCheck: (people) => `${few(people)}がコードを確認するのを待っています。`,
  tooFewHere: (min) => `人数が足りません。ゲームには${min}人必要です。`,
  tooFewWilling: (min) => `ゲームには${min}人必要です。休む人も、まだ参加に変更できます。`,
  catchingUp: 'このページは遅れを取り戻しています。すでにゲームが始まっているかもしれません。',
  aboutToBegin: 'まもなくゲームが始まります。',
  beginsSoon: (people) => `${few(people)}が参加してもしなくても、20秒以内にゲームが始まります。`,
  waitsForCheck: (people) => `${few(people)}がコードを確認するまで、最大90秒待ちます。`,
  waitingFor: (people) => `${few(people)}を待っています。`,
  noConnectionToFew: (people) => `${few(people)}と接続できません。`,
  shortage: (count, min) => `テーブルには${count}人いますが、ゲームには${min}人必要です。`,
  shortageWithout: (people, count, min) =>
    `${few(people)}を除くとテーブルは${count}人ですが、ゲームには${min}人必要です。`,
  canReturn: 'ページを閉じただけの人は、リンクから戻れます。',
  inviteMore: '参加したい人にこのリンクを送ってください',
  freeAnyway: (people) => `それでも${list(people)}の席を空ける`,

  stall: '接続はしていますが、応答するページが足りません。待つか、最初からやり直せます。',
  stallBy: (people) => `応答するページが足りず、${few(people)}を待っています。待つか、最初からやり直せます。`,
  flood: (people, senders) =>
    `${list(senders)}が大量のデータを送ったため、${few(people)}が追いつくのを待っています。ゲームは自動的に再開します。待つか、新しいテーブルを開いて招待する人を選べます。`,
  noConnectionTo: (people) => `${list(people)}と接続できません。`,
  noConnectionToOthers: 'ほかの人と接続できません。',
  allNeeded: `このテーブルには全員が必要です。${RETURN}端末をなくした人や、もう戻らない人がいる場合は、新しいテーブルを開いてください。`,
  tooFewLeft: `人数が足りません。${RETURN}戻れる人が足りない場合は、新しいテーブルを開いてください。`,
  leftBehind:
    '不在の間に、席の入れ替わりが多すぎたようです。ほかの人に聞いてください。あなた抜きで続けている場合は、「退席」と「それでも退席する」をタップしてから、もう一度参加を申請してください。',
  listRefused: (people) =>
    `${list(people)}がこのプレイヤーリストを拒否したようです。その場合、ゲームは始められません。拒否した人は、ページを再読み込みすると確認をやり直せます。新しいテーブルを開くこともできます。`,
  boardFailed: '盤面の描画に失敗したため、表示が古いかもしれません。',
  cheatIsNeeded: '不正をしたページなしでは、ゲームを続けられません。',
  tooLong: 'このゲームは長くなりすぎたため、続けられません。',
  tooLongHere: 'このゲームは、このページにとって長くなりすぎました。',
  seatKept: 'あなたの席は残ります。ほかの人がこのゲームを終えられれば、次のゲームからまた遊べます。',
  dispute:
    'ページ同士の内容が食い違っており、どれが正しいか判断できません。このページは自分の集計を表示しています。',
  newTable: '新しいテーブルを開く',
  newTableKeeps: '勝利数は引き継がれます。誰か1人が開き、新しいリンクをほかの人に送ってください。',
  newTableCarries: 'チップなどの値も、最後に集計されたゲームの時点のまま引き継がれます。',
  newTableDrops: 'それ以外はすべて最初からになります。',

  giveUp: '降参',
  giveUpWarning:
    'このゲームから降りますが、席は残ります。ほかの人に必要なので、このページは開いたままにしてください。',
  yesGiveUp: 'はい、降参します',
  leave: '退席',
  yesLeave: 'はい、退席します',
  leaveStopped: 'テーブルが止まっているため、再開しない限りあなたの席は空きません。',
  leaveGivingUp: 'このゲームを降参し、ゲームが終わったら退席します。',
  leaveAfterGame: 'ゲームが終わったら退席します。',
  wayBack: '戻るには、ほかの人に参加を認めてもらう必要があります。',
  closesTable: '全員に対してテーブルが閉じられます。',
  voteSomebodyOut: '投票で誰かを外す',
  votesNeeded: (count) => `${count}人の票が必要です。投票は取り消せません。`,
  wouldLeaveFewer: (min) => `ゲームには${min}人必要ですが、それより少なくなります。`,
  voteOut: (name) => `${name}を外すことに投票`,
  leaving: '退席しています…',
  stayUntilSure: '席が割り当てられないことが確定するまで、数秒間このページを開いたままにしてください。',
  stayUntilFree: '席が空くまで、このページを開いたままにしてください。それまではほかの人に必要です。',
  leavingStopped:
    'テーブルが止まっており、再開しない限りあなたの席は空きません。再開しない場合は、「それでも退席する」を選んでください。',
  freeAfterGame: 'このゲームが終わると、あなたの席が空きます。',
  relayIsGone: '中継サーバーに接続できません。',
  notYetAnswered: 'ほかの人がまだ応答していません。',
  leaveAndFree: (people) => `退席して、${list(people)}の席を空ける`,
  leaveAnyway: 'それでも退席する',
  deletesKey: 'あなたの鍵がすぐに削除されます。',
  mayStopIfSeated: '席を割り当てられた直後の場合、ほかの人のテーブルが止まることがあります。',
  endsTable: 'ほかの人にとっても、このテーブルは終わりになります。',
  mayStopTable: 'ほかの人のテーブルが止まることがあります。',
  yesLeaveAnyway: 'はい、それでも退席します',
  farewell: 'テーブルから退席しました',

  letWatch: 'ほかの人に観戦してもらう',
  createWatchLink: '観戦用リンクを作成する',
  endWatchLink: 'このリンクを無効にする',
  openOnTelevision: 'テレビやスマートフォンで開いてください',
  watchRisk:
    'このリンクでは席に着けません。リンクを持つ人はあなたの回線に大量の通信を送れるので、渡す相手を選んでください。',
  watching: '1人のプレイヤーの視点で観戦しています。',
  waitingForMaker: 'このリンクを作成したプレイヤーを待っています…',
  makerIsSilent:
    '何も届きません。このリンクを作成したプレイヤーが不在か、リンクを無効にした可能性があります。',
  noWatching: 'このゲームには観戦用リンクがありません。',
  watchUnstored: 'このブラウザは観戦用リンクを保存できません。',
  watchCutOff: '中継サーバーが応答しないため、観戦者には何も届いていません。接続を試し続けます。',
  watchLinkOld:
    'この観戦用リンクは古いページのものです。プレイヤーに、再読み込みして新しいリンクを作成するよう頼んでください。',
  watchLinkDamaged: 'この観戦用リンクは壊れています。プレイヤーにもう一度もらってください。',
  storedLinkDamaged: '保存されたリンクが壊れています。無効にして、新しく作成してください。',
} satisfies Texts);
