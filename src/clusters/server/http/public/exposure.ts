import type { ClientService } from '../../../machine/api/client-service.ts';
import { type Access, CLOSED, OPEN } from '../../../machine/executor/rules/public-access.ts';
import type { AnyMachine } from '../../../member/replicate.ts';
import type { PublicSettings } from './settings.ts';

/**
 * Decides what a listener shows and accepts. Each setting of the operator wins; the others come from the declaration of
 * each machine's rules. A vote can replace the rules at any time, so ask for every request.
 */
export class Exposure {
  readonly #given: Partial<PublicSettings>;
  readonly #showsUndeclared: boolean;

  /**
   * `given` has the operator's valid settings, without defaults. `showsUndeclared` makes all data of a state machine
   * public if its rules do not declare `publicAccess`.
   */
  constructor(given: Partial<PublicSettings>, showsUndeclared: boolean) {
    this.#given = given;
    this.#showsUndeclared = showsUndeclared;
  }

  of(machine: AnyMachine): Access {
    return this.under(declaredBy(machine));
  }

  under(declared: Access | undefined): Access {
    const base = declared ?? (this.#showsUndeclared ? OPEN : CLOSED);
    const values = this.#given.values ?? base.values;
    return {
      values: values === true ? OPEN.values : values || [],
      topics: this.#given.topics ?? base.topics,
      commandBytes: this.#given.commandBytes ?? base.commandBytes,
    };
  }

  /**
   * How much of the log of ordered messages is public. The messages reveal the state of all machines, so unless the
   * operator says otherwise the log is hidden as soon as any machine declares `publicAccess`.
   */
  record(machines: readonly AnyMachine[]): PublicSettings['record'] {
    const isOpen = this.#showsUndeclared && machines.every((machine) => declaredBy(machine) === undefined);
    return this.#given.record ?? (isOpen && 'payloads');
  }
}

function declaredBy({ clients }: AnyMachine): Access | undefined {
  return (clients as ClientService).declared;
}
