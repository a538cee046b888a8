// One participant's rules, without any input or output. It reads statements, and changes `state`: a JSON value that holds everything,
// also the statements to send. README.md explains the rounds.
//
// A participant is blamed only for what it has signed: a statement that is invalid in itself, or two that contradict each other.
// So no number of liars can make a correct participant look guilty.
import { frostFor, isPoint } from './frost.mjs';
import { hashOf, parseJson, signStatement, verifyStatement } from './statements.mjs';

export const TEXT_LENGTH_MAX = 500;
/** The texts to which one participant can agree. It limits what a liar can make the others store. */
const TEXTS_MAX = 50;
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
  /** `{ statement, to? }`, until the group has stored them. Offers and parts leave from the board instead. */
  outbox: [],
  polynomial: undefined,
  key: undefined,
  /** The names of those who have signed the same transcript as this participant. */
  accepted: [],
  /** One for each text: see `#signingOf`. */
  signings: [],
  /** Valid parts by the hash of their text and nonces, and by name. */
  parts: {},
});

const isText = (text) => typeof text === 'string' && text.length > 0 && text.length <= TEXT_LENGTH_MAX;
const isSigning = (type) => type === 'offer' || type === 'part';
/** Reads only the field that `#hasSlot` has checked for this type: turning a liar's object into text can throw. */
function slotOf(from, { type, to, number }) {
  if (type === 'share') return `share ${from} ${to}`;
  return isSigning(type) ? `${type} ${from} ${number}` : `${type} ${from}`;
}

/** Offers and parts have a context of their own, so that the page of 0.6.0 ignores them, and does not blame their authors. */
export const contextOf = ({ id }, type) => (isSigning(type) ? `${id} signing` : id);

/** All ways to choose `size` of the names. */
const teamsOf = (names, size) =>
  size === 0
    ? [[]]
    : names.flatMap((name, i) => teamsOf(names.slice(i + 1), size - 1).map((rest) => [name, ...rest]));

export class Participant {
  #roster;
  #names;
  #name;
  #key;
  #frost;
  /** By name: the teams to which that participant belongs. A team is a set of just enough signers. There are at most 20. */
  #teams;
  /** An author numbers its statements: the offer for a text, then one part for each team, then the next offer. */
  #numbersPerText;

  /** @param {import('./roster.mjs').Roster} roster */
  constructor(roster, name, key, state = initialState()) {
    this.#roster = roster;
    this.#names = Object.keys(roster.members);
    this.#name = name;
    this.#key = key;
    this.#frost = frostFor(roster);
    const teams = teamsOf(this.#names, roster.threshold);
    this.#teams = Object.fromEntries(
      this.#names.map((one) => [one, teams.filter((team) => team.includes(one))]),
    );
    this.#numbersPerText = 1 + this.#teams[name].length;
    this.state = state;
  }

  /** Reads a message of the group. A private one can only be a share: the other rounds of the key must reach everybody. */
  read(payload, { isPrivate = false } = {}) {
    this.#take(parseJson(payload), isPrivate ? ['share'] : undefined);
  }

  /** Reads an offer or a part. They need neither an order nor a quorum. */
  readSigning(statement) {
    this.#take(statement, ['offer', 'part']);
  }

  /** All valid offers and parts, each with its number. */
  signingStatements() {
    return Object.entries(this.state.board).flatMap(([slot, statement]) => {
      const [type, , number] = slot.split(' ');
      return isSigning(type) ? { statement, number: Number(number) } : [];
    });
  }

  /** What all holders of the key know, and nobody else: the commitments. Undefined until there is a key. */
  commonSecret() {
    return this.#hasKey() ? hashOf([this.#roster.id, this.#transcript().map(({ body }) => body)]) : undefined;
  }

  /** Agrees to sign a text. */
  approve(text) {
    if (!this.#hasKey()) throw new Error('There is no key yet.');
    if (!isText(text)) throw new RangeError(`A text has 1 to ${TEXT_LENGTH_MAX} characters.`);
    const isApproved = this.state.signings.some((one) => one.text === text && one.isApproved);
    if (!isApproved && this.#offersMade() >= TEXTS_MAX)
      throw new RangeError('This example signs no more texts with this key.');
    this.#signingOf(text).isApproved = true;
  }

  /** Signs whatever is due. The caller must store the state before it sends anything. */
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
      signings: signings.map((signing) => {
        const { text, isApproved, offers, signature, signers } = signing;
        const waitingFor = signature ? [] : this.#names.filter((name) => this.#owesPart(name, signing));
        return { text, isApproved, volunteers: Object.keys(offers), waitingFor, signature, signers };
      }),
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
    const statement = await signStatement(
      contextOf(this.#roster, content.type),
      this.#name,
      this.#key,
      content,
    );
    this.state.signed.push(slotOf(this.#name, content));
    if (isSigning(content.type)) this.#post(statement, content);
    else this.state.outbox.push({ statement, to });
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

  #offersMade() {
    return this.state.signings.filter(({ offers }) => offers[this.#name] !== undefined).length;
  }

  /**
   * A signer offers one nonce for each of its teams, and signs with it once the whole team has offered. So nobody has to choose the
   * signers, and one who lies or leaves spoils only its own teams.
   */
  async #sign(signing) {
    const { text, offers } = signing;
    const [me, { key }] = [this.#name, this.state];
    if (
      signing.isApproved &&
      !signing.signature &&
      offers[me] === undefined &&
      this.#offersMade() < TEXTS_MAX
    ) {
      const nonces = this.#teams[me].map(() => this.#frost.newNonce(me, key));
      signing.secrets = nonces.map(({ secret }) => secret);
      const number = this.#offersMade() * this.#numbersPerText;
      await this.#say({ type: 'offer', number, text, nonces: nonces.map(({ commitment }) => commitment) });
    }
    for (const [i, secret] of (signing.secrets ?? []).entries()) {
      const nonces = secret && this.#noncesOf(this.#teams[me][i], signing);
      if (!nonces) continue;
      // Two parts from one nonce can reveal the share. One write of the state adds the part and forgets the nonce.
      signing.secrets[i] = null;
      const part = this.#frost.signPart(me, key, secret, { text, nonces });
      await this.#say({ type: 'part', number: offers[me] + 1 + i, text, nonces, part });
    }
  }

  /** The nonces that a team has offered for a text, or undefined while one lacks. */
  #noncesOf(team, { offers }) {
    if (team.some((name) => offers[name] === undefined)) return undefined;
    return team.map((name) => {
      const { hiding, binding } = this.#content(`offer ${name} ${offers[name]}`).nonces[
        this.#teams[name].indexOf(team)
      ];
      return { name, hiding, binding };
    });
  }

  #owesPart(name, { offers }) {
    const { board, faults } = this.state;
    const isReady = (team) => team.every((one) => offers[one] !== undefined && !faults[one]);
    return this.#teams[name].some(
      (team, i) => isReady(team) && !board[`part ${name} ${offers[name] + 1 + i}`],
    );
  }

  /** Checks a statement, and puts it on the board. Returns its content if it is valid and, where given, of a type in `only`. */
  #take(input, only) {
    const { members } = this.#roster;
    if (typeof input?.from !== 'string' || !Object.hasOwn(members, input.from)) return undefined;
    const content = typeof input.body === 'string' ? parseJson(input.body) : undefined;
    const type = content?.type;
    // The page of 0.6.0 has sent these, and parts in the other context.
    if (type === 'nonce') return undefined;
    const statement = verifyStatement(contextOf(this.#roster, type), members[input.from], input);
    // Anybody can have made up what is not signed.
    if (statement === undefined) return undefined;
    const { from, body } = statement;
    if (!this.#hasSlot(content)) return this.#blame('malformed', statement);
    if (only !== undefined && !only.includes(type)) return undefined;
    if (isSigning(type) && !this.#hasKey()) return undefined;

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
    this.#post(statement, content);
    return content;
  }

  #post(statement, content) {
    const { from } = statement;
    this.state.board[slotOf(from, content)] = statement;
    if (content.type === 'offer') this.#signingOf(content.text).offers[from] ??= content.number;
    if (content.type === 'part') this.#collect(from, content);
  }

  #hasSlot(content) {
    const { type, to, number } = content ?? {};
    if (type === 'share') return this.#names.includes(to);
    if (!isSigning(type)) return type === 'commit' || type === 'accept';
    const isInRange = Number.isInteger(number) && number >= 0 && number < TEXTS_MAX * this.#numbersPerText;
    return isInRange && (number % this.#numbersPerText === 0) === (type === 'offer');
  }

  /** Each statement carries all that its check needs, so every participant comes to the same result. */
  #faultIn({ from, body }, content) {
    const commitmentIn = (statement, name) => statement?.from === name && this.#take(statement, ['commit']);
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
      case 'offer': {
        const { text, nonces } = content;
        const isComplete = Array.isArray(nonces) && nonces.length === this.#teams[from].length;
        return isText(text) &&
          isComplete &&
          nonces.every((one) => isPoint(one?.hiding) && isPoint(one.binding))
          ? undefined
          : 'malformed';
      }
      default: {
        const { text, nonces } = content;
        if (!isText(text) || !Array.isArray(nonces) || nonces.length !== this.#roster.threshold)
          return 'malformed';
        const isTeam = this.#teams[from].some((team) => team.every((name, i) => nonces[i]?.name === name));
        return isTeam && this.#frost.isPart(from, this.state.key, content) ? undefined : 'bad-part';
      }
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
    // `offers` has the number of each volunteer's offer. `secrets` will hold this participant's unused nonces.
    signings.push({ text, isApproved: false, offers: {} });
    return signings.at(-1);
  }

  #collect(name, { text, nonces, part }) {
    const attempt = hashOf([text, nonces.map((one) => [one.name, one.hiding, one.binding])]);
    const parts = { ...this.state.parts[attempt], [name]: part };
    this.state.parts[attempt] = parts;
    if (Object.keys(parts).length < nonces.length) return;
    const signing = this.#signingOf(text);
    signing.signature ??= this.#frost.aggregate(this.state.key, { text, nonces }, parts);
    signing.signers ??= nonces.map((one) => one.name);
  }
}
