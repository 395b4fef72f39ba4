/** The first step of a driver's handshake, which precedes the run. */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { z } from 'zod';
import { ALL_ISOLATION_LEVELS } from '../../../checker/index.ts';
import { ANOMALY_KINDS } from '../../contracts/anomaly.ts';
import type { ConsistencyPromise, LaunchSpec } from '../../contracts/target.ts';
import { OPTIONAL_STEPS } from '../../contracts/transaction-steps.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { lastLines } from '../../lib/log-tail.ts';
import {
  describeHandshakeFailure,
  GONG_CLIENT,
  handshakeError,
  invalidResponseError,
} from '../../lib/message.ts';
import { ProcessWatchdog } from '../../lib/processes/watchdog.ts';
import { MODELS_WITHOUT_TXN } from '../workload-compatibility.ts';
import { HANDSHAKE_TIMEOUT_NS } from './driver-pool.ts';
import { DriverProcess } from './driver-process.ts';

export interface DescribeRequest {
  readonly spec: LaunchSpec;
  /** The value of `--isolation`. */
  readonly isolation: string | null;
  /** The values of `--set`. */
  readonly settings: Readonly<Record<string, string>>;
}

export interface DriverDescription {
  readonly name: string;
  readonly functions: readonly string[];
  /** The promise of each read mode, the default mode first. */
  readonly promises: ReadonlyMap<string, ConsistencyPromise>;
  readonly concurrency: number;
  readonly hasLeader: boolean;
  readonly needsLeader: boolean;
  readonly hasSessions: boolean;
  readonly answersAlone: boolean;
  readonly protocol: 'raft' | undefined;
  readonly survives: readonly string[] | undefined;
  readonly valueBytesMax: number | undefined;
}

const NAMES = z.array(z.string().min(1)).min(1);
/** An unknown field is an error, because a misspelled promise would be ignored silently. */
const DESCRIPTION_SCHEMA = z.strictObject({
  name: z.string().min(1).max(60).default('store'),
  functions: NAMES,
  read_modes: NAMES.default(['default']),
  consistency: z.enum(['linearizable', 'weaker']).default('linearizable'),
  note: z.string().default('the driver declares weaker reads'),
  allows: z.array(z.enum(ANOMALY_KINDS)).optional(),
  isolation: z.enum(ALL_ISOLATION_LEVELS).optional(),
  models: NAMES.optional(),
  steps: z.array(z.enum(OPTIONAL_STEPS)).optional(),
  concurrency: z.int().min(1).default(1),
  has_leader: z.boolean().optional(),
  needs_leader: z.boolean().default(false),
  sessions: z.boolean().default(false),
  answers_alone: z.boolean().default(false),
  protocol: z.literal('raft').optional(),
  survives: NAMES.optional(),
  value_bytes_max: z.int().min(1).optional(),
});
/** Libraries often reuse the body of a request for its response. */
const IGNORED_FIELDS = new Set(['type', 'msg_id', 'in_reply_to', 'read_mode', 'settings']);

/** A hunt resolves dozens of configurations, and a driver may take seconds to start. */
const descriptions = new Map<string, Promise<DriverDescription>>();

/**
 * Starts the driver once, without a node, and requests its functions and promises.
 *
 * @throws UserError (`usage`): GONG-E610 to GONG-E612
 */
export function describeDriver(request: DescribeRequest): Promise<DriverDescription> {
  const key = JSON.stringify([process.cwd(), request]);
  return getOrCreate(descriptions, key, () => requestDescription(request));
}

async function requestDescription(request: DescribeRequest): Promise<DriverDescription> {
  const { spec, isolation, settings } = request;
  await using directory = await mkdtempDisposable(path.join(tmpdir(), 'gong-'));
  await using watchdog = new ProcessWatchdog([directory.path]);
  const logFile = path.join(directory.path, 'driver.log');
  const errors: Error[] = [];
  await using driver = new DriverProcess({
    spec,
    node: 'driver',
    logFile,
    watchdog,
    ignored: { late: 0, repeated: 0 },
    onProtocolError: (error) => errors.push(error),
  });
  const describe = async (readMode: string | null) => {
    const body = { type: 'describe', read_mode: readMode, isolation, settings };
    const outcome = await driver.request(GONG_CLIENT, body, HANDSHAKE_TIMEOUT_NS);
    if (errors[0] !== undefined) throw errors[0];
    const failure = describeHandshakeFailure('describe', outcome);
    if (failure !== undefined || outcome.type !== 'response')
      throw handshakeError('the driver', failure ?? '', lastLines(logFile));
    // Typed languages print null for a field without a value.
    const fields = Object.entries(outcome.body).filter(
      ([name, value]) => value !== null && !IGNORED_FIELDS.has(name),
    );
    const { data, error } = DESCRIPTION_SCHEMA.safeParse(Object.fromEntries(fields));
    if (data !== undefined) return data;
    const [issue] = error.issues;
    const problem = [issue?.path.join('.'), issue?.message].filter(Boolean).join(': ');
    throw invalidResponseError('describe', problem, outcome.line);
  };
  const first = await describe(null);
  const promises = new Map<string, ConsistencyPromise>();
  for (const mode of first.read_modes) {
    const { consistency, note, allows, isolation: level, models, steps } = await describe(mode);
    const strength = consistency === 'weaker' ? { consistency, note, allows } : { consistency };
    promises.set(mode, {
      ...strength,
      isolation: level,
      models: models && [...models, ...MODELS_WITHOUT_TXN],
      ...(steps && { steps }),
    });
  }
  return {
    name: first.name,
    functions: first.functions,
    promises,
    concurrency: first.concurrency,
    hasLeader: first.functions.includes('status') && first.has_leader !== false,
    needsLeader: first.needs_leader,
    hasSessions: first.sessions,
    answersAlone: first.answers_alone,
    protocol: first.protocol,
    survives: first.survives,
    valueBytesMax: first.value_bytes_max,
  };
}
