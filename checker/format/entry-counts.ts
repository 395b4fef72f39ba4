import { formatFieldName } from './fields/usage.ts';
import { WRITE_FUNCTIONS } from './functions.ts';

/** What the reader found out about the keys of a file. */
export interface KeyDetectionResult {
  /** The values were recognized as [key value] pairs. */
  readonly hasDetectedPairs: boolean;
  /** All values are pairs, without any sign that they hold a key. */
  readonly hasAmbiguousPairs: boolean;
  /** An ignored field whose name suggests that it holds the key. */
  readonly keyField: string | undefined;
}

/** Counts the entries that could only be read with an assumption, for the notes to the user. */
export class ParseAssumptionCounter {
  withKey = 0;
  withoutKey = 0;
  readsWithoutValue = 0;
  /** Reads of nil whose result counts as unknown. */
  unknownReads = 0;
  /** Operations without a type that have no end time, or that have an error. */
  withoutEnd = 0;
  withError = 0;
  /** See `FieldReport.writesWithOutput`. */
  readonly writesWithOutput: Map<string, number> = new Map();

  /** Counts a successful operation that has an `output` field. */
  countOutput(f: string): void {
    if (WRITE_FUNCTIONS.includes(f))
      this.writesWithOutput.set(f, (this.writesWithOutput.get(f) ?? 0) + 1);
  }

  countInvocation(hasKey: boolean): void {
    if (hasKey) this.withKey++;
    else this.withoutKey++;
  }

  describeAssumptions({
    hasDetectedPairs,
    hasAmbiguousPairs,
    keyField,
  }: KeyDetectionResult): string[] {
    const { withKey, withoutKey, readsWithoutValue, unknownReads, withoutEnd, withError } = this;
    return [
      unknownReads > 0 &&
        `reads of nil are ignored, as in Knossos, and count as failed (${unknownReads}); if ` +
          'nil means that the key had no value, pass --nil absent',
      hasDetectedPairs &&
        'values are [key value] pairs, so each key is checked as an independent object; ' +
          '--no-independent treats the pairs as values of one object',
      hasAmbiguousPairs &&
        'all values are pairs and are treated as values of one object; if they are [key ' +
          'value] pairs, pass --independent',
      readsWithoutValue > 0 &&
        `reads without a value (${readsWithoutValue}) count as reads of an absent key`,
      withoutKey > 0 &&
        withKey > 0 &&
        `operations without a key (${withoutKey}) are treated as one additional object`,
      withKey === 0 &&
        keyField !== undefined &&
        `all operations are treated as one object; if ${formatFieldName(keyField)} is the key, pass --mapping ` +
          `FILE with {"fields":{"key":${JSON.stringify(keyField)}}}`,
      withoutEnd > 0 &&
        `operations without an end time (${withoutEnd}) count as info: they may or may not have taken effect`,
      withError > 0 &&
        `operations with an error but no type (${withError}) count as info: they may or may not have taken effect`,
    ].filter((note) => note !== false);
  }
}
