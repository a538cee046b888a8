import { NAME_PATTERN } from '../../src/base/name.ts';

/** A member whose page is a click away. */
export interface Neighbour {
  readonly name: string;
  readonly port: number;
}

/**
 * The members that the address names, as `quorumcast dev` writes it: `#members=p0:7480,p1:7481`. A node does not know where
 * others answer over HTTP. Names and ports alone are taken, and all of them are on this very host.
 */
export function neighboursIn(hash: string): readonly Neighbour[] {
  const given = new URLSearchParams(hash.replace(/^#/, '')).get('members') ?? '';
  return given.split(',').flatMap((item) => {
    const [, name = '', digits = ''] = /^(.+):([1-9][0-9]{0,4})$/.exec(item) ?? [];
    const port = Number(digits);
    return !NAME_PATTERN.test(name) || port > 65_535 ? [] : [{ name, port }];
  });
}
