// Popular packages give the same results in the sandbox as in Node. They come from the npm registry, or from npm's cache.
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { inBoth } from '../../../kit/bundler.ts';
import { temporaryFolder } from '../../../kit/cli.ts';

const folder = temporaryFolder();

beforeAll(() => {
  cpSync(join(import.meta.dirname, 'libraries'), folder, { recursive: true });
  const flags = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund', '--silent'];
  execFileSync('npm', ['ci', ...flags], { cwd: folder, shell: process.platform === 'win32' });
});

interface Library {
  readonly imports: string;
  readonly calls: readonly string[];
}

const LIBRARIES: Record<string, Library> = {
  zod: {
    imports: "import { z } from 'zod';",
    calls: [
      "['aGVsbG8=', 'aGVsbG8', '*'].map((text) => z.base64().safeParse(text).success)",
      "['::1', '::g'].map((text) => z.ipv6().safeParse(text).success)",
      "['https://bücher.example/a b', 'nothing'].map((text) => z.url().safeParse(text).success)",
      "z.jwt().safeParse('eyJhbGciOiJIUzI1NiJ9.e30.c2ln').success",
      "z.object({ mail: z.email(), at: z.iso.datetime() }).safeParse({ mail: 'a@', at: 1 }).error.issues",
    ],
  },
  valibot: {
    imports: "import * as v from 'valibot';",
    calls: [
      "['abc', 'äöü'].map((text) => v.is(v.pipe(v.string(), v.maxBytes(5)), text))",
      "['https://example.com', 'nothing'].map((text) => v.is(v.pipe(v.string(), v.url()), text))",
    ],
  },
  joi: {
    imports: "import Joi from 'joi';",
    calls: [
      "Joi.object({ amount: Joi.number().integer().min(1) }).validate({ amount: '5' })",
      "['a@example.com', 'a@'].map((text) => Joi.string().email({ tlds: false }).validate(text).error?.message)",
      "Joi.string().uri()['~standard'].validate('https://example.com/a')",
    ],
  },
  yup: {
    imports: "import { number, object, string } from 'yup';",
    calls: [
      "object({ amount: number().positive(), to: string().required() }).validateSync({ amount: '2', to: 'a' })",
      "!throws string().email().validateSync('a@')",
    ],
  },
  lodash: {
    imports: "import _ from 'lodash';",
    calls: [
      "_.groupBy(_.orderBy([{ a: 2 }, { a: 1 }, { a: 2 }], 'a'), 'a')",
      "[_.merge({ a: [1] }, { a: [undefined, 2] }), _.camelCase('Élan vital'), _.cloneDeep(new Date(5))]",
    ],
  },
  'lodash-es': {
    imports: "import { difference, isEqual, sortBy } from 'lodash-es';",
    calls: ["[difference([1, 2], [2]), isEqual(new Set([1]), new Set([1])), sortBy(['b', 'a'])]"],
  },
  'date-fns': {
    imports: "import { addMonths, differenceInBusinessDays, format, parseISO } from 'date-fns';",
    calls: [
      "format(addMonths(parseISO('2032-01-31T10:00:00+02:00'), 1), 'EEEE, do MMMM yyyy HH:mm')",
      "differenceInBusinessDays(parseISO('2030-03-01'), parseISO('2030-01-01'))",
    ],
  },
  dayjs: {
    imports: "import dayjs from 'dayjs';",
    calls: ["dayjs('2030-01-31').add(1, 'month').endOf('week').format('YYYY-MM-DD HH:mm Z')"],
  },
  numbers: {
    imports:
      "import BigNumber from 'bignumber.js'; import Decimal from 'decimal.js'; import BN from 'bn.js';",
    calls: [
      "new BigNumber('1234567.891').div(7).toFormat(4)",
      "new Decimal(2).sqrt().plus('0.1').toString()",
      "new BN('ff', 16).pow(new BN(20)).toBuffer().toString('base64')",
    ],
  },
  noble: {
    imports: `import { sha256 } from '@noble/hashes/sha2.js';
      import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
      import { ed25519 } from '@noble/curves/ed25519.js';`,
    calls: ["bytesToHex(sha256(utf8ToBytes('größe 😀')))", 'ed25519.Point.BASE.multiplyUnsafe(5n).toHex()'],
  },
  'older cryptography': {
    imports: "import CryptoJS from 'crypto-js'; import nacl from 'tweetnacl';",
    calls: [
      "CryptoJS.HmacSHA256('größe', 'key').toString(CryptoJS.enc.Base64)",
      '[...nacl.hash(new Uint8Array(3))]',
    ],
  },
  'small helpers': {
    imports: `import { produce } from 'immer'; import semver from 'semver';
      import { v5, validate } from 'uuid'; import { Base64 } from 'js-base64';`,
    calls: [
      'produce({ list: [1] }, (draft) => { draft.list.push(2); })',
      "semver.maxSatisfying(['1.2.3', '1.10.0', '2.0.0'], '^1.2')",
      "[v5('größe', v5.URL), validate('nothing')]",
      "[Base64.encodeURI('größe?>'), Base64.decode('8J+YgA==')]",
    ],
  },
};

test.each(Object.keys(LIBRARIES))(
  '%s',
  async (name) => {
    const { imports, calls } = LIBRARIES[name];
    const { sandbox, node, warnings } = await inBoth(folder, name.replace(' ', '-'), imports, calls);
    expect(sandbox).toEqual(node);
    expect(warnings).toEqual([]);
  },
  600_000,
);
