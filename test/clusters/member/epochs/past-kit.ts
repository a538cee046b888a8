import type { VirtualEpochs } from '../../../kit/virtual-epochs.ts';

/** Smaller logs than operators may choose. */
export const SHORT = {
  sizes: {
    segmentBytes: 65_536,
    retention: {
      bytes: 262_144,
      laggardBytes: 262_144,
      messages: Number.POSITIVE_INFINITY,
      ageMs: Number.POSITIVE_INFINITY,
    },
  },
};

/** Takes the cluster into the next epoch. */
export async function turn(stage: VirtualEpochs, changes = {}) {
  await stage.propose(changes);
  await stage.ready();
}

/** The epochs of which a member has files of a log. */
export function logsOf(stage: VirtualEpochs, name: string): number[] {
  const paths = [...stage.server(name).disk.names.keys()].filter((path) => path.includes('/log-'));
  const epochs = paths.map((path) => Number(/epoch-(\d+)/.exec(path)?.[1] ?? 1));
  return [...new Set(epochs)].sort((a, b) => a - b);
}

/** The texts of the order, as far as a member keeps them. */
export async function readAll(stage: VirtualEpochs, name: string): Promise<string[]> {
  const node = stage.node(name);
  const reader = node.ordered({ from: 'start' });
  const { first, ordered } = node.status().order;
  const texts = [];
  while (texts.length <= ordered - first) texts.push((await stage.settle(reader.next())).value.text());
  await reader.return();
  return texts;
}
