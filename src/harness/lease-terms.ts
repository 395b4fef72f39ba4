import type { FaultRecord } from '../contracts/fault-record.ts';
import type { LeasePromise } from '../contracts/target.ts';
import { SECOND } from '../lib/duration.ts';
import type { ClusterEvent } from '../results/cluster-log.ts';
import type { LeaseTerms } from '../results/lease-terms.ts';
import type { InjectedFault } from '../contracts/evidence.ts';

/** A probe may show an election this late, and a store may need this long to recover from a fault. */
const MARGIN_NS = SECOND;

/** Collects the periods in which a store need not keep the timing of its leases. */
export class LeaseDisturbances {
  readonly #electionsNs: number[] = [];
  #leadership: string | undefined;

  recordEvent(event: ClusterEvent): void {
    if (event.type !== 'status' || event.role !== 'leader') return;
    const leadership = `${event.node} ${event.term}`;
    if ((this.#leadership ?? leadership) !== leadership) this.#electionsNs.push(event.time);
    this.#leadership = leadership;
  }

  buildTerms(
    { toleranceNs, followWallClock }: LeasePromise,
    faults: readonly FaultRecord[],
  ): LeaseTerms {
    const injected = faults.filter((one) => one.outcome === 'injected');
    const isHarmless = ({ effects }: InjectedFault): boolean =>
      followWallClock !== true &&
      effects.length > 0 &&
      effects.every((one) => one === 'steps-clocks');
    const toPeriod = ({ startedNs, injectionNs = 0, healedNs }: InjectedFault) =>
      [startedNs - Math.max(injectionNs, MARGIN_NS / 10), healedNs + MARGIN_NS] as const;
    const ofElections = this.#electionsNs.map((ns) => [ns - MARGIN_NS, ns] as const);
    const steps = injected.filter(({ effects }) => effects.includes('steps-clocks'));
    return {
      toleranceNs,
      disturbancesNs: [...injected.filter((one) => !isHarmless(one)).map(toPeriod), ...ofElections],
      clockStepsNs: followWallClock === true ? steps.map(toPeriod) : [],
    };
  }
}
