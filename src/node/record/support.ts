import { Cosigning } from './cosigning.ts';
import { Recorder } from './recorder.ts';

/** The code that keeps a record and cosigns Merkle logs. A cluster passes it to its `Node`, so that groups need not load it. */
export interface RecordSupport {
  readonly Recorder: typeof Recorder;
  readonly Cosigning: typeof Cosigning;
}

export const RECORD_SUPPORT: RecordSupport = { Recorder, Cosigning };
