/** The page that lists a node's metrics, made from their definitions. */
import { CATALOG, DELIVERY_LATENCY } from '../../../dist/clusters/server/metrics/catalog.js';
import { Traffic } from '../../../dist/clusters/server/metrics/traffic.js';

const metrics = [
  ...CATALOG,
  { ...DELIVERY_LATENCY, kind: 'histogram', labels: [] },
  ...new Traffic().metrics.map(({ name, help, type, labelNames }) => ({
    name,
    help,
    kind: type,
    labels: labelNames,
  })),
];

function rowOf({ name, help, kind, labels }) {
  const selector = labels.length === 0 ? name : `${name}{${labels.join(',')}}`;
  return `| \`${selector}\` | ${kind} | ${help} |`;
}

export const page = `# List of metrics

<!-- Written by \`npm run api\`. Change the descriptions in src/clusters/server/metrics/. -->

[Metrics](metrics.md) has useful queries, and explains the labels.

| metric | type | meaning |
|---|---|---|
${metrics.map(rowOf).sort().join('\n')}
`;
