import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { toHex } from '../../base/bytes.ts';
import { reasonOf } from '../../base/reason.ts';
import {
  type Card,
  makeCard,
  serializeCard,
  writeCard,
} from '../../clusters/host/membership/identity/card.ts';
import {
  generateIdentity,
  type Identity,
  writeIdentity,
} from '../../clusters/host/membership/identity/identity.ts';
import { makeFolder } from '../../host/platform/durable-file.ts';
import { remarkOnReach, requireAddress } from '../input/addresses.ts';
import { exists, pathFrom, replaceFile } from '../input/files.ts';
import { settingsIfUsable } from '../service/own-keys.ts';
import { writableService } from '../service/settings.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

/** Options of `keygen`. */
export interface KeygenOptions {
  readonly address: readonly string[];
  readonly url?: string;
  readonly out?: string;
}

/** Creates NAME.key and NAME.card.json. */
export async function run(cli: Cli, args: readonly string[], options: KeygenOptions): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const [name = ''] = args;
  for (const address of options.address) requireAddress(address);
  const identity = generateIdentity(name);
  const card = makeCard(
    identity,
    options.address.map((address) => address.toLowerCase()),
    { url: options.url },
  );
  const folder = pathFrom(cwd, options.out ?? '.');
  const loaded = options.out === undefined ? await settingsIfUsable(cli) : undefined;
  const service = loaded && (await writableService(loaded));
  await makeFolder(folder).catch((cause: unknown) => {
    throw new CommandError('ERR_IDENTITY', `${folder} cannot be created: ${reasonOf(cause)}`, {
      hint: 'name a folder with --out, or a location where one can be created',
      cause,
    });
  });
  const cardPath = join(folder, `${name}.card.json`);
  const keyPath = service === undefined ? join(folder, `${name}.key`) : await service.addKey(identity);
  // A service keeps all its keys, so an earlier card can be made again.
  if (service === undefined) await writeBoth(identity, keyPath, card, cardPath);
  else await replaceFile(cardPath, serializeCard(card));
  terminal.conclude(
    {
      event: 'created',
      name,
      key: keyPath,
      card: cardPath,
      publicKey: toHex(identity.publicKey),
      addresses: card.addresses,
      url: card.url,
    },
    `${keyPath}  secret, mode 0600: ${service === undefined ? 'back it up and do not share it' : 'the service finds it there'}\n${cardPath}  public: send this one`,
  );
  for (const address of card.addresses) remarkOnReach(terminal, name, address);
  terminal.talk(
    'next: send the card to one member. For a new member or a new key of a running cluster it runs',
  );
  terminal.talk(
    `      \`quorumcast cluster propose ${name}.card.json\`; after the loss of a cluster \`quorumcast cluster recover\`;`,
  );
  terminal.talk(
    '      and for a NEW cluster `quorumcast cluster init --name NAME --ordered *.card.json --out cluster.json`',
  );
  return EXIT.ok;
}

async function writeBoth(identity: Identity, keyPath: string, card: Card, cardPath: string): Promise<void> {
  // Checks both files first, because a key without its card would be useless.
  for (const path of [keyPath, cardPath]) {
    if (await exists(path)) {
      throw new CommandError('ERR_IDENTITY', `${path} exists and is never overwritten`, {
        hint: 'a member that loses its key loses its identity: for a new key name another folder with --out, and leave this one where it is',
      });
    }
  }
  await writeIdentity(identity, keyPath);
  await writeCard(card, cardPath).catch(async (cause: unknown) => {
    await rm(keyPath, { force: true });
    throw cause;
  });
}
