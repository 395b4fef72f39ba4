import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import type { Json } from '../../../checker/index.ts';
import type { InjectedFault } from '../../contracts/evidence.ts';
import type { NemesisShape, PlannedFault } from '../../contracts/nemesis.ts';
import { parsePoint, SITE_MOMENTS, type StoragePoint } from '../../contracts/storage.ts';
import { MILLISECOND, parseDuration } from '../../lib/duration.ts';
import { UserError } from '../../lib/user-error.ts';
import { parseClusterLog } from '../../results/cluster-log.ts';
import { findSiteHit, listRecoveryPoints } from '../../results/storage-coverage.ts';
import { readTextFile } from '../../results/text-file.ts';
import { errorMessage } from '../../lib/text.ts';
import { usageError } from '../../lib/failure-message.ts';
import { FAULT_TRIGGERS } from './triggers.ts';

type JsonRecord = Readonly<Record<string, Json>>;

type WithUndefined<T> = { readonly [Key in keyof T]?: T[Key] | undefined };

/** A fault of a schedule. Without `victims`, its shape and seed choose them when it starts. */
export type ScheduleEntry = Pick<PlannedFault, 'kind' | 'shape' | 'atNs' | 'durationNs'> &
  WithUndefined<Omit<PlannedFault, 'resolved'> & Pick<InjectedFault, 'victims' | 'value'>>;

/** A fault from a file. Only its structure has been validated. `location` is `my.json, faults[1]`. */
export type ScheduledFault = ScheduleEntry & { readonly location: string };

interface Schedule<Fault = ScheduleEntry> {
  readonly faults: readonly Fault[];
  /** Whether every fault starts at its time and lasts its duration, in any state of the cluster. */
  readonly isExact?: boolean;
  /** Whether the run may delay all faults, and end later, so that some writes precede the window of a loss. */
  readonly hasQuietTime?: boolean | undefined;
}

export interface ScheduleFile extends Schedule<ScheduledFault> {
  /** The `--duration` of the recorded run, if known. */
  readonly recordedNs?: number | undefined;
}

/** A duration such as `"5s"`, or a number of nanoseconds. */
function durationSchema(minNs: number): z.ZodType<number> {
  const error = `expected a duration of at least ${minNs} ns, such as "1500ms" or 1500000000`;
  return z
    .union([z.string().transform(parseDuration), z.number()], { error })
    .transform((ns) => Math.round(ns ?? NaN))
    .pipe(z.int({ error }).min(minNs));
}

const NON_EMPTY_STRING_SCHEMA = z.string({ error: 'expected a non-empty string' }).min(1);
const BOOLEAN_SCHEMA = z.boolean({ error: 'expected true or false' });
const INVALID_NODE_LIST_ERROR = { error: 'expected a list of nodes, such as ["n1","n2"]' };
const POINTS_SCHEMA = z.array(
  z
    .string()
    .refine(parsePoint, { error: 'expected points such as "after rename *.tmp after sync"' }),
  { error: 'expected a list of strings' },
);
const FAULT_SCHEMA = z.object({
  kind: NON_EMPTY_STRING_SCHEMA,
  shape: NON_EMPTY_STRING_SCHEMA,
  at: durationSchema(0),
  duration: durationSchema(1),
  seed: z.string({ error: 'expected a string or a number' }).optional(),
  word: z.string().optional().catch(undefined),
  on: z.enum(FAULT_TRIGGERS, { error: `expected ${FAULT_TRIGGERS.join(', ')}` }).optional(),
  wait: durationSchema(0).optional(),
  after: durationSchema(0).optional(),
  lane: z.int({ error: 'expected an integer of at least 0' }).min(0).optional(),
  round: z.int({ error: 'expected an integer of at least 0' }).min(0).optional(),
  latest: durationSchema(0).optional(),
  isOptional: BOOLEAN_SCHEMA.optional(),
  untilFailover: BOOLEAN_SCHEMA.optional(),
  untilWrites: z.int({ error: 'expected an integer of at least 1' }).min(1).optional(),
  onlyReads: BOOLEAN_SCHEMA.optional(),
  delay: durationSchema(1).optional(),
  probability: z.number({ error: 'expected a number, such as 0.05' }).optional(),
  site: NON_EMPTY_STRING_SCHEMA.optional(),
  moment: z.enum(SITE_MOMENTS, { error: `expected ${SITE_MOMENTS.join(' or ')}` }).optional(),
  testedPoints: z
    .array(NON_EMPTY_STRING_SCHEMA, { error: 'expected a list of strings' })
    .optional(),
  provocation: durationSchema(0).optional(),
  siteWait: durationSchema(1).optional(),
  recovery: z
    .strictObject(
      { points: POINTS_SCHEMA.optional(), tested: POINTS_SCHEMA.optional() },
      { error: 'expected {} or {"points":[…]}' },
    )
    .optional(),
  nodes: z.array(z.string(INVALID_NODE_LIST_ERROR), INVALID_NODE_LIST_ERROR).optional(),
});
const ALLOWED_FAULT_FIELDS = [
  ...FAULT_SCHEMA.keyof().options,
  'atNs',
  'durationNs',
  'victims',
  'value',
];
const MANIFEST_SCHEMA = z.object({ config: z.object({ duration: z.string() }) });
const CLUSTER_EVENT_SCHEMA = z.object({ time: z.number(), type: z.string() });

const SCHEDULE_FORMATS_HELP =
  'a run directory, its cluster.jsonl or manifest.json, the output of --dry-run --json, or a ' +
  'file such as ' +
  '{"schema":1,"faults":[{"kind":"kill","shape":"one","at":"5s","duration":"2s"}]}';

/** Returns whether this is the record of a planned fault that took effect. */
export function isInjectedFault(record: unknown): record is InjectedFault {
  return isJsonObject(record) && record['outcome'] === 'injected' && record['isAudit'] !== true;
}

interface ConversionOptions {
  /**
   * `recorded` keeps all times and victims. `by-shape` lets a shape that depends on the leader choose
   * again. `planned` keeps the times and triggers of the plan, and lets every shape choose again.
   */
  readonly victims: 'recorded' | 'by-shape' | 'planned';
  readonly lookUpShape?: (fault: ScheduleEntry) => NemesisShape | undefined;
  readonly plan?: readonly ScheduleEntry[] | undefined;
  /** The site of a crash before the load, which has no record if the run stopped early. */
  readonly firstStart?: StoragePoint | undefined;
}

/** Converts the injected faults of a run into a schedule that repeats them at the same sites. */
export function toSchedule(injected: readonly InjectedFault[], how: ConversionOptions): Schedule {
  const { victims, lookUpShape, plan = [], firstStart } = how;
  const atSite = (fault: ScheduleEntry, hit: StoragePoint | undefined): ScheduleEntry =>
    hit === undefined ? fault : { ...fault, point: { site: hit.site, moment: hit.moment } };
  const withRecovery = ({ recovery: _planned, ...fault }: ScheduleEntry, record: InjectedFault) => {
    const points = listRecoveryPoints(record);
    return { ...fault, ...(points.length > 0 && { recovery: { points } }) };
  };
  const fromPlan = (entry: ScheduleEntry, i: number) => {
    // A repeat proves nothing without these faults, so it may neither skip nor excuse them.
    const { testedPoints: _tested, latestNs: _latest, isOptional: _isOptional, ...planned } = entry;
    const record = injected.find(({ fault }) => fault === i);
    if (record !== undefined) return atSite(withRecovery(planned, record), findSiteHit(record));
    return firstStart && lookUpShape?.(planned)?.isBeforeLoad ? atSite(planned, firstStart) : [];
  };
  const fromRecord = (record: InjectedFault): ScheduleEntry => {
    const { kind, shape, atNs, durationNs, onlyReads, value } = record;
    // The seed draws the parameters that have no field, such as the offset of a clock.
    const { seed, point } = plan[record.fault] ?? {};
    const fault = { kind, shape, atNs, durationNs, onlyReads, seed };
    const { hitsLeader, needsLeader } = (victims === 'by-shape' && lookUpShape?.(fault)) || {};
    if (!hitsLeader && !needsLeader) return { ...fault, victims: record.victims, value };
    const { delayNs, probability } = isJsonObject(value) ? value : {};
    if (typeof delayNs === 'number')
      return { ...fault, delayNs, ...(typeof probability === 'number' && { probability }) };
    return atSite(withRecovery(fault, record), findSiteHit(record) ?? point);
  };
  const faults = victims === 'planned' ? plan.flatMap(fromPlan) : injected.map(fromRecord);
  return { faults, isExact: injected.some(({ overlapped }) => overlapped !== undefined) };
}

/** Returns the contents of a schedule file. */
export function serializeSchedule({ faults, isExact, hasQuietTime }: Schedule): object {
  const entries = faults.map((fault) => {
    const { kind, shape, on, lane, untilFailover, untilWrites, onlyReads, seed, value } = fault;
    const times = [fault.atNs, fault.durationNs, fault.waitNs, fault.afterNs, fault.delayNs];
    const [at, duration, wait, after, delay, latest, provocation, siteWait] = [
      ...times,
      fault.latestNs,
      fault.provocationNs,
      fault.siteWaitNs,
    ].map((ns) => (ns === undefined ? undefined : `${ns / MILLISECOND}ms`));
    const { round, isOptional } = fault;
    const when = {
      untilFailover,
      untilWrites,
      onlyReads,
      round,
      latest,
      isOptional,
      lane,
      on,
      wait,
      after,
    };
    const { testedPoints, recovery, probability } = fault;
    const target = {
      seed,
      provocation,
      siteWait,
      recovery,
      testedPoints,
      nodes: fault.victims,
      value,
    };
    return { kind, shape, ...fault.point, at, duration, delay, probability, ...when, ...target };
  });
  const timing = { ...(isExact && { timing: 'exact' }), ...(hasQuietTime && { hasQuietTime }) };
  return { schema: 1, ...timing, faults: entries };
}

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
  let text: string | undefined;
  let parsed: unknown;
  try {
    if (!statSync(path).isDirectory()) text = readTextFile(path);
    if (text !== undefined && !isClusterLog(text)) parsed = JSON.parse(text);
  } catch (cause) {
    throw invalidScheduleError(path, errorMessage(cause), cause);
  }
  if (text === undefined) return readScheduleFromRunDirectory(path);
  if (parsed === undefined) return readScheduleFromClusterLog(path, parseClusterLog(path, text));
  return parseScheduleJson(path, parsed);
}

function readScheduleFromRunDirectory(path: string): ScheduleFile {
  const log = join(path, 'cluster.jsonl');
  const manifest = join(path, 'manifest.json');
  if (!existsSync(manifest))
    throw invalidScheduleError(
      path,
      'the directory has no manifest.json, so it is not a run directory',
    );
  const events = existsSync(log) ? parseClusterLog(log) : [];
  if (!events.some(isInjectedFault)) return readScheduleFile(manifest);
  return readScheduleFromClusterLog(log, events);
}

function readScheduleFromClusterLog(path: string, events: readonly unknown[]): ScheduleFile {
  const recordedNs = readRecordedDuration(join(dirname(path), 'manifest.json'));
  return { ...readInjectedFaults(path, events), recordedNs };
}

function readInjectedFaults(path: string, records: readonly unknown[]): ScheduleFile {
  const injected = records.filter(isInjectedFault);
  if (injected.length === 0)
    throw invalidScheduleError(path, 'none of the recorded faults was injected');
  const { faults, ...timing } = toSchedule(injected, { victims: 'recorded' });
  const read = injected.map(({ fault }, i) => parseFault(faults[i], `${path}, fault ${fault + 1}`));
  return { faults: read, ...timing };
}

function readRecordedDuration(manifest: string): number | undefined {
  try {
    const { config } = MANIFEST_SCHEMA.parse(JSON.parse(readFileSync(manifest, 'utf8')));
    return parseDuration(config.duration);
  } catch {
    // The duration is optional. Without it, the check for a long enough run is only stricter.
    return undefined;
  }
}

function parseScheduleJson(path: string, parsed: unknown): ScheduleFile {
  if (!isJsonObject(parsed)) throw invalidScheduleError(path, `expected ${SCHEDULE_FORMATS_HELP}`);
  const { plan, faults, schema, timing, options, hasQuietTime } = parsed;
  if (isSimulatedSchedule(parsed)) return parseSimulatedFaults(path, parsed.faults);
  if (Array.isArray(plan)) {
    const isExact = plan.some((one) => isJsonObject(one) && one['lane'] !== undefined);
    return { faults: parseFaults(path, 'plan', plan), isExact };
  }
  if (!Array.isArray(faults)) {
    const why = `the file has neither "faults" nor "plan"; expected ${SCHEDULE_FORMATS_HELP}`;
    throw invalidScheduleError(path, why);
  }
  // The output of `gong run --json` contains fault records and has its own schema version.
  if (faults.some((one) => isJsonObject(one) && one['outcome'] !== undefined))
    return readInjectedFaults(path, faults);
  if (schema !== 1) {
    const why = `"schema" is ${JSON.stringify(schema) ?? 'missing'}, but this Gong reads version 1`;
    throw invalidScheduleError(path, why);
  }
  if (timing !== undefined && timing !== 'exact')
    throw invalidScheduleError(`${path}, timing`, 'the only valid value is "exact"');
  if (hasQuietTime !== undefined && typeof hasQuietTime !== 'boolean')
    throw invalidScheduleError(`${path}, hasQuietTime`, 'expected true or false');
  // A replay file may consist of its options alone.
  const isOnlyOptions = options !== undefined && faults.length === 0;
  const written = isOnlyOptions ? [] : parseFaults(path, 'faults', faults);
  // A mistyped field in a hand-written file would otherwise be silently ignored.
  const known = new Set([...ALLOWED_FAULT_FIELDS, 'leader', 'resolved']);
  for (const [i, one] of faults.entries()) {
    const unknown = Object.keys(isJsonObject(one) ? one : {}).find((key) => !known.has(key));
    if (unknown === undefined) continue;
    const why = `unknown field; the fields of a fault are ${ALLOWED_FAULT_FIELDS.join(', ')}`;
    throw invalidScheduleError(`${path}, faults[${i}].${unknown}`, why);
  }
  return { faults: written, isExact: timing === 'exact', ...(hasQuietTime && { hasQuietTime }) };
}

/** A fault in a schedule that `gong sim` wrote. */
type SimulatedFault = JsonRecord & { readonly what: JsonRecord };

function isSimulatedFault(value: unknown): value is SimulatedFault {
  return isJsonObject(value) && isJsonObject(value['what']);
}

export function isSimulatedSchedule(value: object): value is { readonly faults: readonly Json[] } {
  return 'faults' in value && Array.isArray(value.faults) && value.faults.some(isSimulatedFault);
}

function parseSimulatedFaults(path: string, list: readonly Json[]): ScheduleFile {
  const faults = list.map((one, i) => {
    if (isSimulatedFault(one)) return one;
    const why = 'the file mixes faults in the format of gong sim (with "what") and other faults';
    throw invalidScheduleError(`${path}, faults[${i}]`, why);
  });
  // Dropping simulator-only faults would silently test a different scenario.
  const others = faults.flatMap(({ what: { type, fault } }, i) => {
    const kind =
      isJsonObject(fault) && typeof fault['type'] === 'string' ? ` (${fault['type']})` : '';
    return type === 'nemesis' ? [] : [`faults[${i}]${kind}`];
  });
  if (others.length > 0) {
    const named = `${others.slice(0, 3).join(', ')}${others.length > 3 ? ', …' : ''}`;
    throw usageError({
      code: 'GONG-E129',
      what: `${path} has faults that only the simulator supports: ${named}`,
      why: 'gong run supports only the faults that gong nemeses lists',
      fix: 'replay the file with gong sim --schedule, or remove these faults from it',
    });
  }
  const written = faults.map(({ what, ...one }) => {
    const { pinned } = what;
    return { ...what, ...one, ...(isJsonObject(pinned) ? { resolved: pinned } : {}) };
  });
  return { faults: parseFaults(path, 'faults', written) };
}

function parseFaults(path: string, name: string, list: readonly unknown[]): ScheduledFault[] {
  if (list.length === 0) throw invalidScheduleError(path, `"${name}" is empty`);
  return list.map((one, i) => parseFault(one, `${path}, ${name}[${i}]`));
}

/** Parses one fault, whether it is hand-written, planned or recorded. */
function parseFault(input: unknown, location: string): ScheduledFault {
  if (!isJsonObject(input)) throw invalidScheduleError(location, 'expected an object');
  const { at, atNs, duration, durationNs, resolved, seed } = input;
  const target = isJsonObject(resolved) ? resolved : input;
  const { data, error } = FAULT_SCHEMA.safeParse({
    ...input,
    ...(isJsonObject(input['point']) && input['point']),
    at: at ?? atNs,
    duration: duration ?? durationNs,
    wait: input['wait'] ?? input['waitNs'],
    after: input['after'] ?? input['afterNs'],
    latest: input['latest'] ?? input['latestNs'],
    provocation: input['provocation'] ?? input['provocationNs'],
    siteWait: input['siteWait'] ?? input['siteWaitNs'],
    delay: input['delay'] ?? input['delayNs'],
    seed: typeof seed === 'number' ? String(seed) : seed,
    nodes: target['victims'] ?? target['nodes'],
  });
  if (data === undefined) {
    const [issue] = error.issues;
    throw invalidScheduleError(`${location}.${String(issue?.path[0])}`, issue?.message ?? '');
  }
  const {
    nodes,
    site,
    moment,
    at: start,
    duration: length,
    wait,
    after,
    delay,
    latest,
    provocation,
    siteWait,
    ...named
  } = data;
  if (site === undefined && moment !== undefined)
    throw invalidScheduleError(`${location}.moment`, 'a moment needs a "site"');
  const times = { atNs: start, durationNs: length, waitNs: wait, afterNs: after, delayNs: delay };
  const point = site === undefined ? undefined : { site, moment: moment ?? 'before' };
  return {
    location,
    ...named,
    ...times,
    latestNs: latest,
    provocationNs: provocation,
    siteWaitNs: siteWait,
    point,
    victims: nodes,
    value: target['value'],
  };
}

function isClusterLog(content: string): boolean {
  const end = content.indexOf('\n');
  try {
    return CLUSTER_EVENT_SCHEMA.safeParse(JSON.parse(end < 0 ? content : content.slice(0, end)))
      .success;
  } catch {
    return false;
  }
}

function isJsonObject(value: unknown): value is JsonRecord {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function invalidScheduleError(location: string, why: string, cause?: unknown): UserError {
  return new UserError({
    kind: 'usage',
    code: 'GONG-E122',
    what: `invalid fault schedule: ${location}`,
    why,
    fix: `pass --schedule ${SCHEDULE_FORMATS_HELP}`,
    cause,
  });
}
