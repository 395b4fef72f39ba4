import { defined } from '../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../lib/prng.ts';
import type { SearchSpace, WorkloadChoice } from './space.ts';

/** With more workloads, each would have too few operations to keep its keys contended. */
const WORKLOADS_PER_TRIAL_MAX = 4;

/** Further workloads with the same operations would cost more than they add. */
const SIMILAR_MAX = 2;

/** The first choice decides the read mode and the settings. */
export type WorkloadMix = readonly [WorkloadChoice, ...WorkloadChoice[]];

/** Gives every workload a turn before any is repeated, and mixes those with different operations. */
export class WorkloadRotation {
  readonly #space: SearchSpace;
  readonly #sizeMax: number;
  /** The turns of each workload and of each read mode, by name, and of each group. */
  readonly #workloadTurns = new Map<string, number>();
  readonly #modeTurns = new Map<string, number>();
  readonly #groupTurns = new Map<readonly WorkloadChoice[], number>();

  /** @param clients - the value of `--concurrency`. Each workload needs two of them */
  constructor(space: SearchSpace, clients: number = Infinity) {
    this.#space = space;
    this.#sizeMax = Math.min(WORKLOADS_PER_TRIAL_MAX, Math.floor(clients / 2));
  }

  get hasDrawn(): boolean {
    return this.#workloadTurns.size > 0;
  }

  /**
   * @param purpose - a `calibration` begins with the default workload. For `writes`, two workloads with
   *   plain writes fill a log soonest
   */
  draw(purpose: 'calibration' | 'writes' | 'any', random: SeededRandomGenerator): WorkloadMix {
    const choices = this.#space.workloads.flat();
    const isFirst = purpose === 'calibration';
    const isPlain = purpose === 'writes' && this.#space.isWorkloadOpen && choices.some(hasMarkers);
    const all = isPlain ? choices.filter(hasMarkers) : choices;
    const [defaultChoice] = all;
    const shuffled = random.shuffle(all);
    const modeTurns = ({ config }: WorkloadChoice): number =>
      this.#modeTurns.get(config.readMode) ?? 0;
    const next = isFirst
      ? defaultChoice
      : this.#findDue(shuffled.toSorted((a, b) => modeTurns(a) - modeTurns(b)));
    const mix: [WorkloadChoice, ...WorkloadChoice[]] = [defined(next, 'no workload is supported')];
    const { readMode } = mix[0].config;
    countTurn(this.#modeTurns, readMode);
    this.#countTurn(mix[0]);
    const isFixed = !this.#space.isWorkloadOpen;
    // Without a leader, the first trial hits every node, and lasts too long for a single workload.
    const isAlone = !mix[0].canShare || (isFirst && mix[0].config.target.hasLeader === true);
    const sizeMax = isFixed
      ? Infinity
      : isAlone
        ? 1
        : Math.min(this.#sizeMax, isPlain ? 2 : Infinity);
    while (mix.length < sizeMax) {
      const possible = shuffled.filter(
        (one) => one.canShare && one.config.readMode === readMode && !mix.includes(one),
      );
      const isCovered = (one: WorkloadChoice): boolean =>
        mix.filter((other) => this.#groupOf(other) === this.#groupOf(one)).length >= SIMILAR_MAX;
      const free = possible.filter((one) => isFixed || !isCovered(one));
      // A scenario must not miss a bug for lack of marker keys.
      const isLastChance = mix.length === sizeMax - 1 && !mix.some(hasMarkers);
      const other = this.#findDue(
        isLastChance && free.some(hasMarkers) ? free.filter(hasMarkers) : free,
      );
      if (other === undefined) break;
      mix.push(other);
      this.#countTurn(other);
    }
    return mix;
  }

  #findDue(choices: readonly WorkloadChoice[]): WorkloadChoice | undefined {
    const own = ({ config }: WorkloadChoice): number =>
      this.#workloadTurns.get(config.workload.name) ?? 0;
    const ofGroup = (one: WorkloadChoice): number => this.#groupTurns.get(this.#groupOf(one)) ?? 0;
    return choices.toSorted((a, b) => own(a) - own(b) || ofGroup(a) - ofGroup(b))[0];
  }

  #countTurn(choice: WorkloadChoice): void {
    countTurn(this.#workloadTurns, choice.config.workload.name);
    countTurn(this.#groupTurns, this.#groupOf(choice));
  }

  #groupOf(choice: WorkloadChoice): readonly WorkloadChoice[] {
    return this.#space.workloads.find((group) => group.includes(choice)) ?? [];
  }
}

export function hasMarkers({ config }: WorkloadChoice): boolean {
  return config.workload.markerWrite !== undefined;
}

function countTurn<Key>(turns: Map<Key, number>, key: Key): void {
  turns.set(key, (turns.get(key) ?? 0) + 1);
}
