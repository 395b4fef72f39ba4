import type { Json } from '../../history/history.ts';
import { canonicalJson } from '../../history/json.ts';
import { parseBoolean } from '../csv/booleans.ts';
import { isResultLikeName } from './aliases.ts';
import { isNonEmpty } from './sample.ts';
import { mayBeStatus } from './statuses.ts';
import type { SuspectFields } from './usage.ts';

/** Finds the ignored fields whose meaning shows only across several entries. */
export class SuspectFinder {
  readonly fields: { -readonly [Role in keyof SuspectFields]: string } = {};
  /** The fields that may be flags, each with its value in the first CAS that has one. */
  readonly #flags = new Map<string, boolean | undefined>();
  readonly #processBySession = new Map<string, Json>();

  /** Whether the fast readers must leave successful CAS operations to the general reader. */
  get isWatchingCas(): boolean {
    return this.#flags.size > 0;
  }

  /** Only the first value decides whether a field is watched, because a fast reader skips the others. */
  addField(name: string, first: Json): void {
    if (first === null || parseFlag(first) !== undefined) this.#flags.set(name, undefined);
  }

  observeCas(name: string, value: Json): void {
    if (!this.#flags.has(name) || !isNonEmpty(value)) return;
    const flag = parseFlag(value);
    if (flag === undefined) this.#flags.delete(name);
    else if (this.#flags.get(name) === !flag) {
      this.fields.applied ??= name;
      this.#flags.clear();
    } else this.#flags.set(name, flag);
  }

  /** @param acceptsAnyName - whether the field is suspect even if its name suggests no result */
  observeNilRead(name: string, value: Json, acceptsAnyName: boolean): void {
    if (!isNonEmpty(value) || mayBeStatus(value)) return;
    if (isResultLikeName(name)) this.fields.output = name;
    else if (acceptsAnyName) this.fields.output ??= name;
  }

  observeSession(name: string, value: Json, process: Json): void {
    if (!isNonEmpty(value) || this.fields.process !== undefined) return;
    const session = canonicalJson([name, value]);
    if (!this.#processBySession.has(session)) this.#processBySession.set(session, process);
    else if (this.#processBySession.get(session) !== process) this.fields.process = name;
  }
}

/** 0 and 1 are more often counts or identifiers than flags. */
function parseFlag(value: Json): boolean | undefined {
  const isWord = typeof value === 'string' && value.length > 1;
  return isWord || typeof value === 'boolean' ? parseBoolean(value) : undefined;
}
