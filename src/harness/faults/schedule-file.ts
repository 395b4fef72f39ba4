import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Json } from '../../../checker/index.ts';
import { parseDuration } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { parseClusterLog } from '../../results/cluster-log.ts';
import { readTextFile } from '../../results/text-file.ts';
import { errorMessage } from '../../lib/text.ts';

type JsonRecord = Readonly<Record<string, Json>>;

/** A fault from a schedule file. Only its structure has been validated. */
export interface ScheduledFault {
  /** The location of the fault in the file, for error messages: `my.json, faults[1]`. */
  readonly place: string;
  readonly kind: string;
  readonly shape: string;
  readonly atNs: number;
  readonly durationNs: number;
  readonly seed: string | undefined;
  readonly word: string | undefined;
  /** The nodes to hit. Undefined if the shape chooses them. */
  readonly victims: readonly string[] | undefined;
  readonly value: Json | undefined;
}

export interface ScheduleFile {
  readonly faults: readonly ScheduledFault[];
  /** The `--duration` of the recorded run, if known. */
  readonly recordedNs: number | undefined;
}

const FORMS =
  'a run directory, its cluster.jsonl or manifest.json, the output of --dry-run --json, or a ' + 'file such as ' + '{"schema":1,"faults":[{"kind":"kill","shape":"one","at":"5s","duration":"2s"}]}';

/**
 * Reads faults from a recorded run, a plan, or a hand-written file. From a run it takes the
 * injected faults or, if there were none, the planned ones. A hand-written file has the form
 * `{"schema":1,"faults":[{"kind","shape","at","duration","nodes"?,"value"?,"seed"?}]}`, with durations as strings (`"5s"`)
 * or in nanoseconds.
 *
 * @throws UserError (`usage`): GONG-E122 if the file is missing or invalid, GONG-E044 for a damaged
 *   line of a cluster log
 */
export function readScheduleFile(path: string): ScheduleFile {
  let isDirectory = false;
  let text = '';
  try {
    isDirectory = statSync(path).isDirectory();
    if (!isDirectory) text = readTextFile(path);
  } catch (cause) {
    throw malformed(path, errorMessage(cause), cause);
  }
  if (isDirectory) return ofRunDirectory(path);
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (cause) {
    if (isClusterLog(text)) return ofClusterLog(path, text);
    throw malformed(path, errorMessage(cause), cause);
  }
  return isEvent(parsed) ? ofClusterLog(path, text) : ofJson(path, parsed);
}

function ofRunDirectory(path: string): ScheduleFile {
  const log = join(path, 'cluster.jsonl');
  const manifest = join(path, 'manifest.json');
  if (!existsSync(manifest)) throw malformed(path, 'the directory has no manifest.json, so it is not a run directory');
  const injected = existsSync(log) ? injectedIn(log) : [];
  if (injected.length === 0) return readScheduleFile(manifest);
  return { faults: injected, recordedNs: recordedIn(manifest) };
}

function ofClusterLog(path: string, text: string): ScheduleFile {
  const faults = injectedIn(path, text);
  if (faults.length === 0) throw malformed(path, 'none of the recorded faults was injected');
  const manifest = join(dirname(path), 'manifest.json');
  return { faults, recordedNs: existsSync(manifest) ? recordedIn(manifest) : undefined };
}

function injectedIn(path: string, text?: string): readonly ScheduledFault[] {
  return parseClusterLog(path, text).flatMap((event) =>
    event.type === 'fault' && event.outcome === 'injected'
      ? [fault(event as unknown as JsonRecord, `${path}, fault ${event.fault + 1}`)]
      : [],
  );
}

/** Reads the `--duration` of the recorded run from its manifest. */
function recordedIn(manifest: string): number | undefined {
  try {
    const parsed: unknown = JSON.parse(readFileSync(manifest, 'utf8'));
    const config = isRecord(parsed) ? parsed['config'] : undefined;
    const duration = isRecord(config) ? config['duration'] : undefined;
    return typeof duration === 'string' ? parseDuration(duration) : undefined;
  } catch {
    // The duration is optional. Without it, the check for a long enough run is only stricter.
    return undefined;
  }
}

function ofJson(path: string, parsed: unknown): ScheduleFile {
  if (!isRecord(parsed)) throw malformed(path, `expected ${FORMS}`);
  const { plan, faults, schema } = parsed;
  if (isSimulated(parsed)) return ofSimulation(path, parsed.faults);
  if (Array.isArray(plan)) return { faults: all(path, 'plan', plan), recordedNs: undefined };
  if (!Array.isArray(faults)) {
    throw malformed(path, `the file has neither "faults" nor "plan"; expected ${FORMS}`);
  }
  // The output of `gong run --json` contains fault records and has its own schema version.
  const records = faults.filter((one) => isRecord(one) && one['outcome'] !== undefined);
  if (records.length > 0) {
    const injected = faults.flatMap((one, i) =>
      isRecord(one) && one['outcome'] === 'injected' ? [fault(one, `${path}, faults[${i}]`)] : [],
    );
    if (injected.length === 0) throw malformed(path, 'none of the recorded faults was injected');
    return { faults: injected, recordedNs: undefined };
  }
  if (schema !== 1) {
    const why = `"schema" is ${JSON.stringify(schema) ?? 'missing'}, but this Gong reads version 1`;
    throw malformed(path, why);
  }
  const written = all(path, 'faults', faults);
  for (const [i, one] of faults.entries()) refuseUnknown(one, `${path}, faults[${i}]`);
  return { faults: written, recordedNs: undefined };
}

/** A schedule that `gong sim` wrote. Only its faults are used. */
interface Simulated {
  readonly faults: readonly { readonly what: JsonRecord }[];
}

export function isSimulated(value: object): value is Simulated {
  const faults: unknown = 'faults' in value ? value.faults : undefined;
  return Array.isArray(faults) && faults.some((one) => isRecord(one) && isRecord(one['what']));
}

function ofSimulation(path: string, faults: Simulated['faults']): ScheduleFile {
  // Dropping simulator-only faults would silently test a different scenario.
  const others = faults.flatMap(({ what: { type, fault } }, i) => {
    const kind = isRecord(fault) && typeof fault['type'] === 'string' ? ` (${fault['type']})` : '';
    return type === 'nemesis' ? [] : [`faults[${i}]${kind}`];
  });
  if (others.length > 0) {
    const named = `${others.slice(0, 3).join(', ')}${others.length > 3 ? ', …' : ''}`;
    throw new UserError({
      kind: 'usage',
      code: 'GONG-E129',
      what: `${path} has faults that only the simulator supports: ${named}`,
      why: 'gong run supports only the faults that gong nemeses lists',
      fix: 'replay the file with gong sim --schedule, or remove these faults from it',
    });
  }
  const written = faults.map(({ what, ...one }) => {
    const { pinned } = what;
    return { ...what, ...one, ...(isRecord(pinned) ? { resolved: pinned } : {}) };
  });
  return { faults: all(path, 'faults', written), recordedNs: undefined };
}

function all(path: string, name: string, list: readonly unknown[]): readonly ScheduledFault[] {
  if (list.length === 0) throw malformed(path, `"${name}" is empty`);
  return list.map((one, i) => {
    const place = `${path}, ${name}[${i}]`;
    if (!isRecord(one)) throw malformed(place, 'it is no object');
    return fault(one, place);
  });
}

const WRITTEN = ['kind', 'shape', 'at', 'atNs', 'duration', 'durationNs', 'nodes', 'victims'];
const WRITTEN_TOO = ['value', 'seed', 'leader', 'word', 'resolved'];

/**
 * Refuses unknown fields: a mistyped name in a file written by hand would otherwise have no effect.
 */
function refuseUnknown(one: unknown, place: string): void {
  const known = [...WRITTEN, ...WRITTEN_TOO];
  const unknown = isRecord(one) ? Object.keys(one).filter((key) => !known.includes(key)) : [];
  if (unknown.length === 0) return;
  throw malformed(
    `${place}.${unknown[0]}`,
    `no fault has that; it has ${WRITTEN.join(', ')}, value`,
  );
}

/** Reads one fault, whether it was written by hand, planned or recorded. */
function fault(one: JsonRecord, place: string): ScheduledFault {
  const { resolved } = one;
  const aim = isRecord(resolved) ? resolved : one;
  const victims = aim['victims'] ?? aim['nodes'];
  return {
    place,
    kind: text(one, 'kind', place),
    shape: text(one, 'shape', place),
    atNs: time(one, 'at', place),
    durationNs: time(one, 'duration', place),
    seed: seedOf(one, place),
    word: typeof one['word'] === 'string' ? one['word'] : undefined,
    victims: victims === undefined ? undefined : names(victims, `${place}.nodes`),
    value: aim['value'],
  };
}

function text(one: JsonRecord, key: string, place: string): string {
  const value = one[key];
  if (typeof value === 'string' && value !== '') return value;
  throw malformed(`${place}.${key}`, value === undefined ? 'it is missing' : 'it is no text');
}

function seedOf({ seed }: JsonRecord, place: string): string | undefined {
  if (seed === undefined) return undefined;
  if (typeof seed === 'string' || typeof seed === 'number') return String(seed);
  throw malformed(`${place}.seed`, 'it is neither a text nor a number');
}

/** Reads a time in any of its forms: `"at":"5s"`, `"atNs":5000000000` or `"at":5000000000`. */
function time(one: JsonRecord, key: string, place: string): number {
  const value = one[key] ?? one[`${key}Ns`];
  const ns = typeof value === 'string' ? parseDuration(value) : value;
  const whole = typeof ns === 'number' ? Math.round(ns) : NaN;
  const isPossible = Number.isSafeInteger(whole) && whole >= 0;
  if (isPossible && (whole > 0 || key === 'at')) return whole;
  throw malformed(
    `${place}.${key}`,
    value === undefined
      ? 'it is missing'
      : `${JSON.stringify(value)} is no duration, such as "1500ms" or a number of nanoseconds`,
  );
}

function names(value: Json, place: string): readonly string[] {
  const isNames = Array.isArray(value) && value.every((name) => typeof name === 'string');
  if (isNames) return value.map(String);
  throw malformed(place, 'it is no list of nodes, such as ["n1","n2"]');
}

function isClusterLog(content: string): boolean {
  const end = content.indexOf('\n');
  try {
    return isEvent(JSON.parse(end < 0 ? content : content.slice(0, end)));
  } catch {
    return false;
  }
}

function isEvent(value: unknown): boolean {
  return isRecord(value) && typeof value['time'] === 'number' && typeof value['type'] === 'string';
}

function isRecord(value: unknown): value is JsonRecord {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function malformed(place: string, why: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E122',
    what: `invalid fault schedule: ${place}`,
    why,
    fix: `pass --schedule ${FORMS}`,
    cause,
  });
}
