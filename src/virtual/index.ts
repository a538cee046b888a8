export { type EpochsOptions, type EpochsResult, runEpochs } from './epochs/run.ts';
export { type LatencyOptions, type LatencyResult, measureLatency } from './latency.ts';
export { type LedgerPlan, ledgerPlan, SITUATIONS } from './ledger/plan.ts';
export { LEDGER_PATHS, type LedgerOptions, type LedgerResult, runLedger } from './ledger/run.ts';
export { ledgerSweep, SWEEPS } from './ledger/sweep.ts';
export { STRIKES } from './machine.ts';
export { type NodesOptions, type NodesResult, runNodes } from './run.ts';
export { nodesScenario } from './scenario.ts';
export { shrinkNodes } from './shrink.ts';
