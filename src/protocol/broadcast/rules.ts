import type { Committee } from '../../base/committee/committee.ts';
import { thresholdsOf } from '../../base/committee/thresholds.ts';

/**
 * The variant of reliable broadcast that a cluster runs. Mixing variants is unsafe, so it is part of the
 * cluster definition.
 * - `early`: Bracha's protocol, with delivery after two message delays if enough ECHOs arrive. With f = 0 its
 *   thresholds are those of `classic`.
 * - `classic`: Figure 1 of Bracha 1987 with digests in the votes. Delivery takes three message delays.
 */
export type BroadcastForm = 'early' | 'classic';

/** The vote thresholds of reliable broadcast, for one protocol variant (`early` or `classic`) and one committee. */
export interface Rules {
  /** Whether the sender's own ECHO counts. */
  readonly countsSenderEcho: boolean;
  /** The number of counted ECHOs for one digest that triggers READY. */
  readonly echo: number;
  /**
   * The number of counted ECHOs for one digest that triggers delivery, if the payload is here. Undefined if
   * ECHOs alone never do.
   */
  readonly deliverEarly: number | undefined;
  /** The number of READYs that triggers this member's own READY. */
  readonly amplify: number;
  /** The number of READYs that decides the digest. */
  readonly deliver: number;
  /** The number of DONEs that decides the digest. */
  readonly adopt: number;
  /**
   * Whether a member also sends ECHO on a quorum of ECHOs or on f+1 READYs, and not only on the sender's payload (wait
   * 1 of Bracha's Figure 1).
   */
  readonly echoesOnVotes: boolean;
}

/**
 * The thresholds of `form`. Early delivery is safe only with both of its changes: excluding the sender's
 * ECHO, and the different echo quorum. Without either, one correct member could deliver while others never
 * do.
 */
export function rulesOf(committee: Committee, form: BroadcastForm): Rules {
  const thresholds = thresholdsOf(committee);
  const isEarly = form === 'early';
  return {
    countsSenderEcho: !isEarly || thresholds.countsSenderEcho,
    echo: isEarly ? thresholds.echoesToReady : thresholds.classicEchoesToReady,
    deliverEarly: isEarly ? thresholds.echoesToDeliver : undefined,
    amplify: thresholds.readiesToAmplify,
    deliver: thresholds.readiesToDeliver,
    adopt: thresholds.witnesses,
    echoesOnVotes: form === 'classic',
  };
}
