import * as v from 'valibot';

/** One parameter of a route: its parser and description. */
export interface Field<Value> {
  readonly description: string;
  /** JSON Schema of the valid values. */
  readonly json: Readonly<Record<string, unknown>>;
  /** Parses the text; undefined if the parameter is missing. */
  readonly schema: v.GenericSchema<unknown, Value>;
}

/** Parameters by name. */
export type Fields = Readonly<Record<string, Field<unknown>>>;

/** The values of the parameters of `F`. */
export type Values<F extends Fields> = {
  readonly [Name in keyof F]: F[Name] extends Field<infer Value> ? Value : never;
};

const mustMatch = (pattern: RegExp, example: string): string =>
  `must match ${pattern.source}, as "${example}" does`;

/** A required string that matches a pattern. */
export function required(description: string, pattern: RegExp, example: string): Field<string> {
  return {
    description,
    json: { type: 'string', pattern: pattern.source, examples: [example] },
    schema: v.pipe(v.string('must be given'), v.regex(pattern, mustMatch(pattern, example))),
  };
}

/** An optional string that matches a pattern. */
export function optional(description: string, pattern: RegExp, example: string): Field<string | undefined> {
  return {
    description,
    json: { type: 'string', pattern: pattern.source, examples: [example] },
    schema: v.optional(v.pipe(v.string(), v.regex(pattern, mustMatch(pattern, example)))),
  };
}

/** A required string without control characters. */
export function text(description: string, charsMax: number, example: string): Field<string> {
  return {
    description,
    json: { type: 'string', minLength: 1, maxLength: charsMax, examples: [example] },
    schema: v.pipe(v.string('must be given'), ...plainText(charsMax)),
  };
}

/** An optional header in UTF-8, without control characters. */
export function headerText(
  description: string,
  charsMax: number,
  example: string,
): Field<string | undefined> {
  return {
    description,
    json: { type: 'string', minLength: 1, maxLength: charsMax, examples: [example] },
    schema: v.optional(
      v.pipe(
        v.string(),
        // Node reads headers as Latin-1, byte by byte.
        v.transform((latin1) => requireUtf8(Buffer.from(latin1, 'latin1'))),
        v.string('must be text in UTF-8'),
        ...plainText(charsMax),
      ),
    ),
  };
}

function plainText(charsMax: number) {
  return [
    v.minLength<string, 1, string>(1, 'must not be empty'),
    v.maxLength<string, number, string>(charsMax, `must have at most ${charsMax} characters`),
    v.regex<string, string>(/^[^\p{Cc}\p{Surrogate}]*$/u, 'must not have control characters'),
  ] as const;
}

/** One of several words. */
export function choice<const Word extends string>(
  description: string,
  words: readonly Word[],
  fallback: NoInfer<Word>,
): Field<Word> {
  return {
    description,
    json: { type: 'string', enum: words, default: fallback },
    schema: v.optional(v.picklist(words, `must be ${listed(words)}`), fallback),
  };
}

/** `true` or `false`. Default: false. */
export function flag(description: string): Field<boolean> {
  return {
    description,
    json: { type: 'boolean', default: false },
    schema: v.pipe(
      v.optional(v.picklist(['true', 'false'], 'must be true or false'), 'false'),
      v.transform((text) => text === 'true'),
    ),
  };
}

/** Several words, separated by commas. Default: all of them. */
export function choices<const Word extends string>(
  description: string,
  words: readonly Word[],
): Field<readonly Word[]> {
  const word = v.picklist(words, `must be some of ${words.join(', ')}, separated by commas`);
  return {
    description,
    json: { type: 'string', examples: [words.slice(0, 2).join(',')] },
    schema: v.pipe(
      v.optional(v.string(), words.join(',')),
      v.transform((text) => [...new Set(text.split(','))]),
      v.array(word),
    ),
  };
}

/** An integer. Required unless there is a `fallback`. */
export function whole(description: string, min: number, max: number, fallback?: number): Field<number> {
  const complaint = `must be a whole number from ${min} to ${max}`;
  const digits = v.pipe(
    v.string(complaint),
    v.regex(/^(0|[1-9][0-9]{0,15})$/, complaint),
    v.transform(Number),
    v.minValue(min, complaint),
    v.maxValue(max, complaint),
  );
  return {
    description,
    json: {
      type: 'integer',
      minimum: min,
      maximum: max,
      ...(fallback === undefined ? {} : { default: fallback }),
    },
    schema: fallback === undefined ? digits : v.optional(digits, `${fallback}`),
  };
}

const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000 };

/** A duration such as `500ms`, `10s` or `1m`, in milliseconds. */
export function duration(description: string, maxMs: number, fallback: string): Field<number> {
  const complaint = `must be a duration such as 500ms or 10s, at most ${maxMs / 1_000}s`;
  return {
    description,
    json: { type: 'string', pattern: '^[0-9]{1,6}(ms|s|m)$', default: fallback },
    schema: v.optional(
      v.pipe(
        v.string(),
        v.regex(/^[0-9]{1,6}(ms|s|m)$/, complaint),
        v.transform((text) => Number.parseInt(text, 10) * (UNITS_MS[text.replace(/^[0-9]+/, '')] ?? 0)),
        v.maxValue(maxMs, complaint),
      ),
      fallback,
    ),
  };
}

function listed(words: readonly string[]): string {
  return `${words.slice(0, -1).join(', ')} or ${words.at(-1)}`;
}

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Decodes UTF-8, keeping a byte order mark; undefined if the bytes are invalid. */
export function requireUtf8(bytes: Uint8Array): string | undefined {
  try {
    return UTF8.decode(bytes);
  } catch {
    return undefined;
  }
}
