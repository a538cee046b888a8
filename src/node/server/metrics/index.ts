export { createMetrics, type Measured, type NodeMetrics } from './metrics.ts';
export { type PublicCounts, publicCountsOf } from './public.ts';
export { SAMPLE_MS, SAMPLES_SPAN_MS } from './samples.ts';
