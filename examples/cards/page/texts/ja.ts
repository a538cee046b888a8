import { ja } from 'quorumcast/screens/ja';
import type { Texts } from './en.ts';

const RANKS = ['7', '8', '9', '10', 'ジャック', 'クイーン', 'キング', 'エース'];
const SUITS = { clubs: 'クラブ', spades: 'スペード', hearts: 'ハート', diamonds: 'ダイヤ' };
const chips = (count: number): string => `チップ${count}枚`;

export const texts: Texts = {
  tag: 'ja',
  screens: ja,
  title: 'サーティワン',
  welcome: 'ディーラーのいないカードゲーム',
  promise: 'ページどうしが協力してシャッフルし、互いに確認します。サーバーに手札は見えません。',
  rules: (chipsAtFirst, roundsMax) => [
    '同じスートでできるだけ多くの点を集めます。エースは11点、絵札は10点、同じランク3枚は30½点です。',
    `自分の番では、場と1枚または3枚すべてを交換するか、パスするか、ノックします。全員がパスすると場のカードが新しくなり、山札が尽きていればゲームは終わります。ノックの後、ほかの人はもう1回ずつプレイします。1ゲームは最長${roundsMax}巡です。`,
    `全員がチップ${chipsAtFirst}枚で始めます。1ゲームごとに1枚を出し、いちばん強い手札がポットを取ります。`,
  ],
  smallPrint: (playersMax) =>
    `2〜${playersMax}人用。暗号部分は監査を受けていません。金品を賭けないでください。`,

  letters: ['7', '8', '9', '10', 'J', 'Q', 'K', 'A'],
  card: (rank, suit) => `${SUITS[suit]}の${RANKS[rank]}`,
  middle: '場',
  hand: 'あなたの手札',
  stock: (count) => `山札は${count}枚`,
  showdown: 'カード',
  stockOut: '全員がパスし、山札が尽きました。',
  chipsLabel: 'チップ',
  players: 'プレイヤー',

  shuffling: 'シャッフル中…',
  stopped: 'ゲームが止まっています',
  yourTurn: 'あなたの番です',
  playing: (name) => `${name}の番です`,
  moment: '少々お待ちください…',
  turningUp: 'カードをめくっています…',
  secondsLeft: (count) => `残り${count}秒`,

  dealt: (number) => `ゲーム${number}のカードを配りました。`,
  renewed: '全員がパスしたので、場が新しくなりました。',
  swapped: (name, given, taken) => `${name}が${given}を${taken}と交換しました。`,
  swappedAll: (name, taken) => `${name}が3枚すべてを${taken}と交換しました。`,
  passed: (name) => `${name}がパスしました。`,
  knocked: (name) => `${name}がノックしました。`,
  missed: (name) => `${name}が手番を逃しました。`,
  gaveUp: (name) => `${name}が降参しました。`,
  middleHas: (cards) => `場には${cards}があります。`,
  lastMoves: '最後の手番です！',
  points: (score) => `あなたは${score}点です`,
  stakes: (own, pot) => `${chips(own)} · ポット${pot}枚`,
  out: 'このゲームには参加していません。カードをめくるのに使うので、このページは開いたままにしてください。',
  notes: { away: '不在', gaveUp: '降参', knocked: 'ノック' },

  swapFor: (score) => `交換して${score}点にする`,
  pick: '各列から1枚ずつ選んでください',
  swapAll: '全部交換',
  pass: 'パス',
  knock: 'ノック',

  chips,
  over: 'ゲーム終了',
  waiting: '次のゲームを待っています',
  lastWin: (names) => `前回の勝者：${names}`,
  noSignal: '信号がありません',
  wins: (count) => `${count}勝`,
};
