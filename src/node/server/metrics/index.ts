export { createMetrics, type Measured, type NodeMetrics } from './metrics.ts';
export { SAMPLE_MS, SAMPLES_SPAN_MS } from './samples.ts';
