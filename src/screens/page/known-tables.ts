// The tables of one game that a device knows, the one that its person has chosen last first. All fields are hashes.
// See `docs/design/guarantees.md#the-carry`, and `docs/reference/formats/screens.md#the-last-carries`.

export interface KnownTable {
  /** The last carry that this device has counted or accepted there. */
  readonly carry: string;
  readonly invitation: string;
  /** The others who have had a seat or a value there. Empty if they are unknown, so that anybody may be among them. */
  readonly people: readonly string[];
}

const TABLES_MAX = 32;

export function parseTables(item: string | null): KnownTable[] {
  return (item?.split('\n') ?? []).map((line) => {
    const [carry = '', invitation = '', ...people] = line.split(' ');
    return { carry, invitation, people };
  });
}

export const itemWith = (tables: readonly KnownTable[]): string =>
  tables
    .slice(0, TABLES_MAX)
    .map(({ carry, invitation, people }) => [carry, invitation, ...people].join(' '))
    .join('\n');

export function sharePeople({ people: some }: KnownTable, { people: others }: KnownTable): boolean {
  return some.length === 0 || others.length === 0 || some.some((one) => others.includes(one));
}

/** Those from which this device has not moved on to other values with any of the same people. */
export function currentOf(tables: readonly KnownTable[]): KnownTable[] {
  return tables.filter(
    (table, at) => !tables.slice(0, at).some((one) => one.carry !== table.carry && sharePeople(one, table)),
  );
}

/** Nobody drops out, or a loser could part two tables by leaving one. */
function withPeopleOf(others: readonly KnownTable[], table: KnownTable): KnownTable {
  return { ...table, people: [...new Set([...others, table].flatMap(({ people }) => people))] };
}

/** Notes what a table has counted. That changes no order, since a liar can release a result in a tab that has stayed open. */
export function afterCounting(tables: readonly KnownTable[], here: KnownTable): KnownTable[] {
  const known = tables.find(({ invitation }) => invitation === here.invitation);
  if (known) return tables.map((one) => (one === known ? withPeopleOf([known], here) : one));
  // What has superseded this table may be forgotten too.
  return [...tables, tables.length < TABLES_MAX ? here : { ...here, people: [] }];
}

/** Puts a table first. It takes over the people of its `sources`, since a carry without `members` names nobody. */
export function afterChoosing(
  tables: readonly KnownTable[],
  here: KnownTable,
  sources: readonly KnownTable[],
): KnownTable[] {
  const isHere = ({ invitation }: KnownTable): boolean => invitation === here.invitation;
  return [
    withPeopleOf([...tables.filter(isHere), ...sources], here),
    ...tables.filter((one) => !isHere(one)),
  ];
}
