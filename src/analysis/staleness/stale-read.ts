import type { Json, Operation } from '../../../checker/index.ts';
import type { StaleReadEvidence } from './late-reads.ts';
import type { RegisterAnalysis } from './register.ts';
import type { RegisterVersions } from './versions.ts';

/** A provably stale read. */
export interface StaleRead {
  readonly read: Operation;
  /**
   * The time from the first proof of the overwrite to the read's invocation, which is a lower bound
   * on the true staleness. Null if the history has no timestamps.
   */
  readonly lateNs: number | null;
  /** A lower bound on the number of newer versions when the read began. */
  readonly versionsBehind: number;
  /** The invocation index of a mutation that had overwritten the value, and the value it wrote. */
  readonly newer: { readonly id: number; readonly value: Json };
  /** The invocation index of the mutation or read that proves the overwrite. */
  readonly proof: number;
  readonly missedOwnWrite: boolean;
  readonly wentBack: boolean;
}

/** Takes its fields from the columns of the history, because a long history has many stale reads. */
export class StaleRegisterRead implements StaleRead {
  readonly #register: Pick<RegisterAnalysis, 'violations'> & {
    readonly versions: RegisterVersions;
  };
  readonly #evidence: StaleReadEvidence;

  constructor(
    register: Pick<RegisterAnalysis, 'violations'> & { readonly versions: RegisterVersions },
    evidence: StaleReadEvidence,
  ) {
    this.#register = register;
    this.#evidence = evidence;
  }

  get id(): number {
    return this.#register.versions.table.id(this.#evidence.row);
  }

  get read(): Operation {
    return this.#register.versions.table.operation(this.#evidence.row);
  }

  get lateNs(): number | null {
    return this.#evidence.lateNs;
  }

  get versionsBehind(): number {
    return this.#evidence.versionsBehind;
  }

  get newer(): StaleRead['newer'] {
    const [{ table, of, value }, { newer }] = [this.#register.versions, this.#evidence];
    return {
      id: table.id(newer),
      value: table.columns.values.value(value[of[newer] as number] as number),
    };
  }

  get proof(): number {
    return this.#register.versions.table.id(this.#evidence.proof);
  }

  get missedOwnWrite(): boolean {
    return this.#register.violations.readYourWrites.has(this.#evidence.row);
  }

  get wentBack(): boolean {
    return this.#register.violations.monotonicReads.has(this.#evidence.row);
  }
}
