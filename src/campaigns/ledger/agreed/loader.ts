import { SEAL_WORK } from '../../../clusters/machine/executor/machine.ts';
import { loadRulesNow } from '../../../clusters/machine/sandbox/load.ts';
import { rulesDigest } from '../../../clusters/machine/sandbox/rules-file.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { LoadedRules, Loading } from '../../../node/loaded-rules.ts';

/**
 * Returns the `loadRules` that all members of a run share. Loaded rules are stateless, so each file is loaded once.
 * With `isLong` it exaggerates the work that migrations report, because really doing that much would take many seconds.
 */
export function sharedLoader(isLong: boolean): (file: Uint8Array) => Promise<Loading> {
  const loaded = new Map<string, Loading>();
  return async (file) => {
    const digest = rulesDigest(file, nativeSha256);
    const loading = loaded.get(digest) ?? loadRulesNow(file, nativeSha256);
    loaded.set(digest, loading);
    return isLong && loading.rules !== undefined ? { rules: withLongSteps(loading.rules) } : loading;
  };
}

function withLongSteps(rules: LoadedRules): LoadedRules {
  return {
    ...rules,
    attempt: (call, state) => {
      const execution = rules.execute(call, state);
      return call.text.startsWith('["migrate"') ? { ...execution, work: SEAL_WORK } : execution;
    },
  };
}
