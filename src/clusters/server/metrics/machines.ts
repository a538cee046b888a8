import { MACHINE_STATES, type MachineStatus } from '../../../node/calls/machines.ts';
import type { MetricDefinition, MetricSample } from './metric.ts';

function perMachine(
  name: string,
  help: string,
  labels: readonly string[],
  samples: (machine: MachineStatus) => readonly MetricSample[],
): MetricDefinition {
  return {
    name,
    help,
    kind: 'gauge',
    labels: ['machine', ...labels],
    read: ({ status: { machines = [] } }) =>
      machines.flatMap((machine) =>
        samples(machine).map(({ labels: own, value }) => ({
          labels: { machine: machine.name, ...own },
          value,
        })),
      ),
  };
}

function gauge(name: string, help: string, value: (machine: MachineStatus) => number): MetricDefinition {
  return perMachine(name, help, [], (machine) => [{ value: value(machine) }]);
}

/** The metrics of the state machines of a node. */
export const MACHINES: readonly MetricDefinition[] = [
  gauge('quorumcast_machine_ready', '1 while the state machine answers with a current state', ({ ready }) =>
    Number(ready),
  ),
  perMachine(
    'quorumcast_machine_state',
    '1 for the current state of the machine, 0 for the others',
    ['state'],
    (machine) =>
      MACHINE_STATES.filter((state) => state !== 'closed').map((state) => ({
        labels: { state },
        value: Number(state === machine.state),
      })),
  ),
  perMachine(
    'quorumcast_machine_waiting',
    'Above 0 for each condition that the machine waits for, and each member that this depends on',
    ['reason', 'member'],
    ({ waitsFor }) =>
      waitsFor.flatMap(({ code, members }) =>
        (members.length === 0 ? [''] : members).map((member) => ({
          labels: { reason: code, member },
          value: 1,
        })),
      ),
  ),
  gauge(
    'quorumcast_machine_applied_index',
    'The machine has applied the order up to this index',
    ({ index }) => index,
  ),
  gauge(
    'quorumcast_machine_lag_messages',
    'Ordered messages that the machine has not applied',
    ({ lag }) => lag,
  ),
  gauge(
    'quorumcast_machine_pending_calls',
    'Pending commands and syncs of this member',
    ({ pending }) => pending,
  ),
  perMachine(
    'quorumcast_machine_client_ids_used',
    'Used fraction of the quota of this member for client command ids; at 1 it stops relaying',
    [],
    ({ clients }) => (clients ? [{ value: clients.idsUsed }] : []),
  ),
  perMachine(
    'quorumcast_machine_agreed_time_seconds',
    'The agreed time since 1970, if the rules use one',
    [],
    ({ now }) => (now === undefined ? [] : [{ value: now / 1_000 }]),
  ),
  gauge('quorumcast_machine_rules_version', 'The version of the rules in force', ({ version }) => version),
  perMachine(
    'quorumcast_machine_rules_info',
    'Always 1, with the digest of the agreed rules in force',
    ['digest'],
    ({ rules }) => (rules === undefined ? [] : [{ labels: { digest: rules.digest }, value: 1 }]),
  ),
  gauge(
    'quorumcast_machine_repairs',
    'How often the machine has recently replaced its state with that of the majority',
    ({ repairs }) => repairs,
  ),
];
