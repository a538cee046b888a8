// One participant's rules, without any input or output. It reads statements, and changes `state`: a JSON value that holds everything,
// also the statements to send. docs/guides/ceremony.md explains the rounds.
//
// A participant is blamed only for what it has signed: a statement that is invalid in itself, or two that contradict each other.
// So no number of liars can make a correct participant look guilty.
import { frostFor, isPoint } from './frost.mjs';
import { hashOf, parseJson, signStatement, verifyStatement } from './statements.mjs';

export const TEXT_LENGTH_MAX = 500;
/** For each participant. It limits what a liar can make the others store. */
const NONCES_MAX = 100;
const COMMIT_LENGTH_MAX = 800;

export const FAULTS = {
  malformed: 'signed a message that breaks the rules of the ceremony',
  'bad-commitment': 'signed an invalid commitment',
  equivocation: 'signed two messages that contradict each other',
  'bad-share': 'dealt a share that does not match its commitment',
  'bad-part': 'signed an invalid part of a signature',
};

export const initialState = () => ({
  /** The last message of the group's order that has been read. */
  cursor: undefined,
  /** Valid statements by their slot. A correct participant signs one statement for each slot. */
  board: {},
  /** By name: `{ code, proof }`. */
  faults: {},
  /** The slots for which this participant has signed. */
  signed: [],
  /** `{ statement, to? }`, until the group has stored them. */
  outbox: [],
  polynomial: undefined,
  key: undefined,
  /** The names of those who have signed the same transcript as this participant. */
  accepted: [],
  /** One for each text: see `#signingOf`. */
  signings: [],
  noncesUsed: 0,
});

const isText = (text) => typeof text === 'string' && text.length > 0 && text.length <= TEXT_LENGTH_MAX;
/** Reads only the field that `#hasSlot` has checked for this type: turning a liar's object into text can throw. */
function slotOf(from, { type, to, number }) {
  if (type === 'share') return `share ${from} ${to}`;
  return type === 'nonce' || type === 'part' ? `${type} ${from} ${number}` : `${type} ${from}`;
}

export class Participant {
  #roster;
  #names;
  #name;
  #key;
  #frost;

  /** @param {import('./lobby.mjs').Roster} roster */
  constructor(roster, name, key, state = initialState()) {
    this.#roster = roster;
    this.#names = Object.keys(roster.members);
    this.#name = name;
    this.#key = key;
    this.#frost = frostFor(roster);
    this.state = state;
  }

  /** Reads a message. A private one can only be a share: all else must reach everybody in the same order. */
  read(payload, { isPrivate = false } = {}) {
    this.#take(parseJson(payload), isPrivate ? 'share' : undefined);
  }

  /** Agrees to sign a text. */
  approve(text) {
    if (!this.#hasKey()) throw new Error('There is no key yet.');
    if (!isText(text)) throw new RangeError(`A text has 1 to ${TEXT_LENGTH_MAX} characters.`);
    if (this.state.noncesUsed >= NONCES_MAX)
      throw new RangeError('This example signs no more texts with this key.');
    this.#signingOf(text).isApproved = true;
  }

  /** Signs whatever is due, and puts it into the outbox. The caller must store the state before it sends anything. */
  async act() {
    if (this.#hasKey()) for (const signing of this.state.signings) await this.#sign(signing);
    else if (Object.keys(this.state.faults).length === 0) await this.#generate();
  }

  /** What to show. It contains no secret. */
  view() {
    const { board, faults, accepted, signings, key } = this.state;
    const lacking = {
      commit: this.#names.filter((name) => !board[`commit ${name}`]),
      share: this.#others().filter((name) => !board[`share ${name} ${this.#name}`]),
      accept: this.#names.filter((name) => !accepted.includes(name)),
    };
    const round = Object.keys(lacking).find((round) => lacking[round].length > 0) ?? 'sign';
    const isStopped = round !== 'sign' && Object.keys(faults).length > 0;
    return {
      round,
      isStopped,
      waitingFor: isStopped ? [] : (lacking[round] ?? []),
      faults: Object.entries(faults).map(([name, { code, proof }]) => ({ name, code, proof })),
      publicKey: this.#hasKey() ? key.points[0] : undefined,
      signings: signings.map(({ text, isApproved, volunteers, busy, signature, signers }) => ({
        text,
        isApproved,
        volunteers: [...volunteers],
        waitingFor: signature ? [] : busy.filter((name) => !faults[name]),
        signature,
        signers,
      })),
    };
  }

  #others() {
    return this.#names.filter((name) => name !== this.#name);
  }

  /** A key counts once all have signed this participant's transcript, whatever anybody does later. */
  #hasKey() {
    return this.state.key !== undefined && this.state.accepted.length === this.#names.length;
  }

  #content(slot) {
    return JSON.parse(this.state.board[slot].body);
  }

  /** The commitments of all participants, or undefined while one lacks. */
  #transcript() {
    const statements = this.#names.map((name) => this.state.board[`commit ${name}`]);
    return statements.every(Boolean) ? statements : undefined;
  }

  async #say(content, to) {
    const statement = await signStatement(this.#roster.id, this.#name, this.#key, content);
    this.state.signed.push(slotOf(this.#name, content));
    this.state.outbox.push({ statement, to });
  }

  async #generate() {
    const { state } = this;
    const me = this.#name;
    if (!state.signed.includes(`commit ${me}`)) {
      const { polynomial, commitment } = this.#frost.newPolynomial(me);
      state.polynomial = polynomial;
      await this.#say({ type: 'commit', ...commitment });
    }
    const transcript = this.#transcript();
    if (transcript === undefined || state.key !== undefined) return;
    const commitments = Object.fromEntries(
      this.#names.map((name) => [name, this.#content(`commit ${name}`)]),
    );
    if (!state.signed.includes(`share ${me} ${this.#others()[0]}`)) {
      for (const [to, share] of this.#frost.deal(me, state.polynomial, commitments)) {
        await this.#say({ type: 'share', to, share, commit: state.board[`commit ${me}`] }, to);
      }
    }
    if (!this.#others().every((name) => state.board[`share ${name} ${me}`])) return;
    const shares = Object.fromEntries(
      this.#others().map((name) => [name, this.#content(`share ${name} ${me}`).share]),
    );
    state.key = this.#frost.deriveKey(me, state.polynomial, commitments, shares);
    state.polynomial = undefined;
    await this.#say({ type: 'accept', transcript });
  }

  async #sign(signing) {
    const { state } = this;
    const { text, nonce } = signing;
    if (!signing.isApproved || signing.signature) return;
    if (nonce !== undefined) {
      const isOwn = ({ name, hiding }) => name === this.#name && hiding === nonce.commitment.hiding;
      const attempt = signing.attempts.find(({ nonces }) => nonces.some(isOwn));
      if (attempt === undefined) return;
      // Two parts from one nonce can reveal the share. One write of the state adds the part and forgets the nonce.
      signing.nonce = undefined;
      const { nonces } = attempt;
      const part = this.#frost.signPart(this.#name, state.key, nonce.secret, { text, nonces });
      await this.#say({ type: 'part', number: nonce.number, text, nonces, part });
    }
    if (state.noncesUsed >= NONCES_MAX) return;
    // The next nonce is offered at once, in case another signer of this attempt fails.
    signing.nonce = { number: state.noncesUsed, ...this.#frost.newNonce(this.#name, state.key) };
    state.noncesUsed += 1;
    await this.#say({ type: 'nonce', number: signing.nonce.number, text, ...signing.nonce.commitment });
  }

  /** Checks a statement, and puts it on the board. Returns its content if it is valid and, where given, of the type `only`. */
  #take(input, only) {
    const { members, id } = this.#roster;
    if (typeof input?.from !== 'string' || !Object.hasOwn(members, input.from)) return undefined;
    const statement = verifyStatement(id, members[input.from], input);
    // Anybody can have made up what is not signed.
    if (statement === undefined) return undefined;
    const { from, body } = statement;
    const content = parseJson(body);
    if (!this.#hasSlot(content)) return this.#blame('malformed', statement);
    const { type } = content;
    if (only !== undefined && type !== only) return undefined;
    if ((type === 'nonce' || type === 'part') && !this.#hasKey()) return undefined;

    const slot = slotOf(from, content);
    const earlier = this.state.board[slot];
    if (earlier?.body === body) return content;
    const fault = this.#faultIn(statement, content);
    if (fault !== undefined) return this.#blame(fault, statement);
    // Before the test for a contradiction: another participant may hold the key because of this very statement.
    if (type === 'accept') this.#count(from, content);
    if (earlier !== undefined) {
      this.#blame('equivocation', earlier, statement);
      return content;
    }
    this.state.board[slot] = statement;
    if (type === 'nonce') this.#offer(from, content);
    if (type === 'part') this.#collect(from, content);
    return content;
  }

  #hasSlot(content) {
    const { type, to, number } = content ?? {};
    if (type === 'share') return this.#names.includes(to);
    if (type === 'nonce' || type === 'part')
      return Number.isInteger(number) && number >= 0 && number < NONCES_MAX;
    return type === 'commit' || type === 'accept';
  }

  /** Each statement carries all that its check needs, so every participant comes to the same result. */
  #faultIn({ from, body }, content) {
    const commitmentIn = (statement, name) => statement?.from === name && this.#take(statement, 'commit');
    switch (content.type) {
      case 'commit':
        // Padding would make the transcript of a correct participant too long for a statement.
        if (JSON.stringify(body).length > COMMIT_LENGTH_MAX) return 'malformed';
        return this.#frost.isCommitment(from, content) ? undefined : 'bad-commitment';
      case 'share': {
        const commitment = commitmentIn(content.commit, from);
        if (!commitment) return 'malformed';
        return this.#frost.isShare(content.to, content.share, commitment) ? undefined : 'bad-share';
      }
      case 'accept': {
        const { transcript } = content;
        const isComplete = Array.isArray(transcript) && transcript.length === this.#names.length;
        return isComplete && this.#names.every((name, i) => commitmentIn(transcript[i], name))
          ? undefined
          : 'malformed';
      }
      case 'nonce':
        return isText(content.text) && isPoint(content.hiding) && isPoint(content.binding)
          ? undefined
          : 'malformed';
      default:
        if (!isText(content.text) || content.nonces?.length !== this.#roster.threshold) return 'malformed';
        return this.#frost.isPart(from, this.state.key, content) ? undefined : 'bad-part';
    }
  }

  /** Records the first fault of a participant, and shows the proof to all. */
  #blame(code, ...proof) {
    const { from } = proof[0];
    if (this.state.faults[from] !== undefined) return undefined;
    this.state.faults[from] = { code, proof };
    for (const statement of proof) this.state.outbox.push({ statement });
    return undefined;
  }

  #count(from, { transcript }) {
    const bodiesOf = (statements) => hashOf(statements.map(({ body }) => body));
    const isSame = bodiesOf(transcript) === bodiesOf(this.#transcript());
    if (isSame && !this.state.accepted.includes(from)) this.state.accepted.push(from);
  }

  #signingOf(text) {
    const { signings } = this.state;
    const known = signings.find((signing) => signing.text === text);
    if (known !== undefined) return known;
    // `pool` has the nonces that no attempt uses yet; `busy` the signers who owe a part. `nonce` will hold this participant's secret one.
    signings.push({ text, isApproved: false, volunteers: [], pool: [], busy: [], attempts: [] });
    return signings.at(-1);
  }

  #offer(name, { text, hiding, binding }) {
    const signing = this.#signingOf(text);
    if (signing.signature || signing.pool.some((one) => one.name === name)) return;
    if (!signing.volunteers.includes(name)) signing.volunteers.push(name);
    signing.pool.push({ name, hiding, binding });
    this.#attempt(signing);
  }

  /**
   * The first nonces in the group's order make an attempt. A signer takes part in no other until it has sent a valid part, so each liar
   * can spoil one attempt at most.
   */
  #attempt(signing) {
    const nonces = signing.pool.filter(({ name }) => !signing.busy.includes(name));
    if (nonces.length < this.#roster.threshold) return;
    signing.pool = signing.pool.filter((one) => !nonces.includes(one));
    signing.busy.push(...nonces.map(({ name }) => name));
    signing.attempts.push({ nonces, parts: {} });
  }

  #collect(name, { text, nonces, part }) {
    const signing = this.state.signings.find((one) => one.text === text);
    const isSame = (one, i) =>
      ['name', 'hiding', 'binding'].every((field) => one[field] === nonces[i][field]);
    const attempt = signing?.attempts.find((one) => !one.parts[name] && one.nonces.every(isSame));
    if (attempt === undefined || signing.signature) return;
    attempt.parts[name] = part;
    signing.busy = signing.busy.filter((other) => other !== name);
    if (Object.keys(attempt.parts).length < nonces.length) {
      this.#attempt(signing);
      return;
    }
    signing.signature = this.#frost.aggregate(
      this.state.key,
      { text, nonces: attempt.nonces },
      attempt.parts,
    );
    signing.signers = Object.keys(attempt.parts).sort();
    signing.nonce = undefined;
  }
}
