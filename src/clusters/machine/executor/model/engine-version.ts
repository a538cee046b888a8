// The size limit and the engine version of the rules files that this release supports. Deployment and the sandbox both
// use them.
import { QuorumcastError } from '../../../../base/quorumcast-error.ts';

/** The maximum size of a rules file. */
export const RULES_BYTES_MAX = 4_194_304;
/** The latest version of the sandbox engine that this release contains. */
export const ENGINE_VERSION = 1;

/** The file needs a later format or engine. A later release may accept the file, so this error does not make it invalid. */
export class LaterRulesError extends QuorumcastError {
  constructor(what: string) {
    super('ERR_USAGE', `the rules file needs ${what}, which this version of quorumcast does not have`, {
      hint: 'upgrade quorumcast',
    });
  }
}
