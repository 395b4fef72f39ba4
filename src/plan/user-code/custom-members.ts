import type { CustomFaultReport } from '../../contracts/custom-nemesis.ts';
import type { NodeId } from '../../contracts/names.ts';
import type { InjectionContext } from '../../contracts/nemesis.ts';
import { formatValue } from '../../targets/file/error-text.ts';
import { isRecord } from '../../targets/responses.ts';

type MembersContext = Pick<InjectionContext, 'view' | 'reportMembers'>;

/** Validates the members that one custom fault reports, and passes them to the harness. */
export class ReportedMembers {
  readonly #context: MembersContext;
  readonly #before: readonly NodeId[];
  #after: readonly NodeId[] | null = null;
  #hasChanged = false;

  constructor(context: MembersContext) {
    this.#context = context;
    this.#before = context.view().voters;
  }

  /** See `FaultContext.reportMembers`. */
  report(members: unknown): void {
    const { nodes, roles } = this.#context.view();
    const names: readonly unknown[] = Array.isArray(members)
      ? members.map((one: unknown) => (isRecord(one) ? one['id'] : one))
      : [];
    if (names.length === 0 || !names.every((name) => nodes.some((node) => node === name)))
      throw new TypeError(
        `reportMembers needs a list of some of ${nodes.join(', ')}, not ${formatValue(members)}`,
      );
    // The servers of a service are no members of its cluster, but remain targets of faults.
    this.#after = nodes.filter((node) => names.includes(node) || roles?.[node]?.isServer === true);
    this.#hasChanged ||= this.#after.join() !== this.#before.join();
    this.#context.reportMembers(this.#after);
  }

  /** A request that has failed may have changed the members since the last report. */
  forgetReport(): void {
    this.#after = null;
  }

  describe(): NonNullable<CustomFaultReport['members']> {
    return { after: this.#after, hasChanged: this.#hasChanged };
  }
}
