// Whole members in virtual time, on devices that go offline and sleep.
import { GroupWorld, NODE_CODE } from '../../src/lab/virtual/group-world.ts';

/** The time between a phone and the relay. */
const HOP_MS = 20;

class Phone {
  #offlineUntil = 0;
  #asleepUntil = 0;
  /** How long the monotonic clock has stood still. */
  #sleptMs = 0;

  constructor(world, id, options) {
    Object.assign(this, { world, id, options, name: world.names[id] });
  }

  get isOnline() {
    return this.world.nowMs >= this.#offlineUntil;
  }

  /** Starts the member, or reloads it. */
  async load() {
    const { code = NODE_CODE } = this.options;
    const startGroup = (options, platform, internals) =>
      code.startGroup(options, { ...platform, clock: this.#clockOn(platform.clock) }, internals);
    this.life?.kill();
    this.life = await this.world.start(this.id, { ...this.options, code: { ...code, startGroup } });
    return Object.assign(this, { group: this.life.group, parts: this.life.parts });
  }

  offline(ms) {
    this.#offlineUntil = this.world.nowMs + ms;
  }

  /** Its packets are lost, and its timers stand still. */
  sleep(ms) {
    this.offline(ms);
    this.#asleepUntil = this.world.nowMs + ms;
    this.#sleptMs += ms;
  }

  /** What the countdown of a call shows. */
  leftMs({ question }) {
    return question.dueAt - this.parts.node.ports.clock.wallMs();
  }

  #clockOn(clock) {
    const restMs = () => Math.max(0, this.#asleepUntil - this.world.nowMs);
    const nowMs = () => clock.nowMs() + restMs() - this.#sleptMs;
    function after(ms, run) {
      const dueMs = nowMs() + ms;
      let cancel = clock.after(ms, function fire() {
        const leftMs = restMs() + dueMs - nowMs();
        if (leftMs > 0.001) cancel = clock.after(leftMs, fire);
        else run();
      });
      return () => cancel();
    }
    return { ...clock, nowMs, after };
  }
}

/** Starts the first `present` of `n` members. `optionsOf` gives the options of one by its number. */
export async function table({ n = 4, present = n, seed = 1, optionsOf = () => ({ disk: 'memory' }) } = {}) {
  const world = new GroupWorld(n, seed);
  const phones = world.names.slice(0, present).map((_, id) => new Phone(world, id, optionsOf(id)));
  const hop = (name, then) => phones[world.names.indexOf(name)]?.isOnline && world.after(HOP_MS, then);
  world.relay = ({ from, to, packet }) => hop(from, () => hop(to, () => world.arrive(to, packet)));
  for (const phone of phones) await phone.load();
  await world.pass(1_000);
  return { world, phones };
}
