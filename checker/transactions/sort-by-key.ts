import { HEAVY_STEP_COST, SORT_RUN_LENGTH, type Task, type WorkMeter } from './task.ts';

/**
 * Sorts integers in place by their keys, which move with them. Items with equal keys end in reverse
 * order. It costs the same steps as `WorkMeter.sort`, but nearly sorted items take only linear time.
 */
export class KeySorter {
  readonly items: Int32Array;
  readonly keys: Int32Array;
  /** The part of the left run that a merge has to move. */
  readonly #spareItems: Int32Array;
  readonly #spareKeys: Int32Array;

  constructor(length: number) {
    this.items = new Int32Array(length);
    this.keys = new Int32Array(length);
    this.#spareItems = new Int32Array(length);
    this.#spareKeys = new Int32Array(length);
  }

  /** Sorts the items before `end`. */
  *sort(end: number, meter: WorkMeter): Task {
    for (let low = 0; low < end; low += SORT_RUN_LENGTH) {
      const high = Math.min(end, low + SORT_RUN_LENGTH);
      this.#sortRun(low, high);
      if (meter.chargeSteps(HEAVY_STEP_COST * (high - low))) yield;
    }
    for (let width = SORT_RUN_LENGTH; width < end; width *= 2) {
      for (let low = 0; low + width < end; low += 2 * width) {
        const high = Math.min(end, low + 2 * width);
        // A merge takes a few milliseconds for a million items, so it need not be interrupted.
        this.#merge(low, low + width, high);
        yield* meter.chargeInSlices(high - low, 2);
      }
    }
  }

  #sortRun(begin: number, end: number): void {
    if (end - begin < 2) return;
    const middle = (begin + end) >> 1;
    this.#sortRun(begin, middle);
    this.#sortRun(middle, end);
    if ((this.keys[middle - 1] as number) >= (this.keys[middle] as number))
      this.#merge(begin, middle, end);
  }

  #merge(low: number, middle: number, high: number): void {
    const { items, keys } = this;
    const spareItems = this.#spareItems;
    const spareKeys = this.#spareKeys;
    let spare = 0;
    let free = middle;
    for (; free > low && (keys[free - 1] as number) >= (keys[middle] as number); spare++) {
      spareItems[spare] = items[--free] as number;
      spareKeys[spare] = keys[free] as number;
    }
    for (let right = middle; spare > 0; free++) {
      if (right < high && (keys[right] as number) <= (spareKeys[spare - 1] as number)) {
        items[free] = items[right] as number;
        keys[free] = keys[right++] as number;
      } else {
        items[free] = spareItems[--spare] as number;
        keys[free] = spareKeys[spare] as number;
      }
    }
  }
}
