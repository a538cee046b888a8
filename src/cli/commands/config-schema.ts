import { configJsonSchema } from '../../clusters/server/config/schema.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

/** Prints the JSON Schema of the config file. */
export async function run({ terminal }: Cli): Promise<ExitCode> {
  const schema = await configJsonSchema();
  terminal.emit(schema, JSON.stringify(schema, undefined, 2));
  return EXIT.ok;
}
