// After a reload in the break, the later cards example finds the showdown that `data/make-showdown.mjs` has stored.
import { bundleLastHand } from './copies.mjs';
import { jsonOf, say } from './kit.mjs';

const { session, standings } = jsonOf('showdown/tab.json');
Object.defineProperty(globalThis, 'sessionStorage', { value: { getItem: (key) => session[key] ?? null, setItem() {}, removeItem() {} } });
const { withLastHand } = await import(await bundleLastHand('last-hand.mjs'));

const { view: hand, nameOf } = withLastHand({ isPlaying: false, standings, nameOf: (member) => member });
say('the last showdown', [...hand.hands].map(([member, cards]) => [nameOf(member), cards, hand.scores.get(member)]));
process.exit();
