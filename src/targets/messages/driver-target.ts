import { mkdirSync } from 'node:fs';
import type { ConnectOptions, Target } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import type { UserError } from '../../lib/user-error.ts';
import { WrittenTypesByModel } from '../file/values.ts';
import { describeDriver, type DescribeRequest } from './description.ts';
import { type DriverConnection, DriverPool } from './driver-pool.ts';
import { STRING_KEYS, toCompletion, toRequestBody } from './operations.ts';
import { probeByConnecting, toNodeStatus } from './status.ts';

export interface DriverTarget {
  readonly target: Target;
  /** Returns the first violation of the protocol, which may follow the last operation. */
  readonly protocolError: () => UserError | undefined;
}

/**
 * Builds a target whose clients are processes of a driver. It serves one run.
 *
 * @param base - the members that describe the nodes. They take precedence over the driver's description
 * @throws UserError (`usage`): GONG-E610 to GONG-E612
 */
export async function loadDriverTarget(
  request: DescribeRequest,
  base: Partial<Target>,
): Promise<DriverTarget> {
  const { promises, functions, concurrency, needsLeader, ...traits } =
    await describeDriver(request);
  const written = new WrittenTypesByModel();
  const statusConnections = new Map<string, DriverConnection>();
  let attached: { readonly pool: DriverPool; readonly options: ConnectOptions } | undefined;
  const getAttached = () => {
    const found = defined(attached, 'the driver is not attached to a cluster');
    if (found.pool.error !== undefined) throw found.pool.error;
    return found;
  };
  const probeByDriver: Target['probe'] = async (url, timeoutNs, isStrict) => {
    // An open port proves nothing about the service behind it.
    if (!functions.includes('status') || attached === undefined)
      return isStrict === true ? undefined : probeByConnecting(url, timeoutNs);
    const { pool, options } = getAttached();
    const connection = getOrCreate(statusConnections, url, () => pool.connect(url, options));
    const outcome = await connection.request({ type: 'status' }, timeoutNs);
    return toNodeStatus(outcome, base.hasLeader ?? traits.hasLeader);
  };
  const build = (nodes: Partial<Target>): Target => ({
    ...traits,
    functions: functions.filter((f) => f !== 'status'),
    readModes: [...promises.keys()],
    promises: ({ readMode }) =>
      defined(promises.get(readMode) ?? promises.values().next().value, 'no promise'),
    needsLeader: () => needsLeader,
    resolveSettings: (settings) => settings,
    ...nodes,
    hasCustomClients: true,
    hasCostlyClients: concurrency === 1,
    async probe(...args) {
      // The first instance of a service is probed before the drivers can start.
      if (attached !== undefined) getAttached();
      return nodes.probe === undefined ? probeByDriver(...args) : nodes.probe(...args);
    },
    attach(context) {
      // The probe of a target file needs the cluster. The replaced clients open nothing.
      nodes.attach?.(context);
      written.recordPriorValue(context.priorValue ?? null);
      mkdirSync(context.logDir, { recursive: true });
      const pool = new DriverPool({ ...request, ...context, concurrency });
      attached = { pool, options: context.options };
      return pool;
    },
    prepareClients: (...args) => getAttached().pool.prepare(...args),
    connect(url, options) {
      const connection = getAttached().pool.connect(url, options);
      const context = { ...options, written: written.of(options.model), keys: STRING_KEYS };
      return {
        async invoke(invocation, deadlineNs) {
          getAttached();
          const outcome = await connection.request(toRequestBody(invocation, context), deadlineNs);
          return toCompletion(invocation, outcome, context);
        },
        [Symbol.asyncDispose]: async () => connection[Symbol.dispose](),
      };
    },
    ...(nodes.withSettings && {
      withSettings: (...args) => build(omitClientMembers(nodes.withSettings?.(...args) ?? nodes)),
    }),
  });
  return { target: build(base), protocolError: () => attached?.pool.error };
}

/** Returns the members of a target that do not depend on its own clients. */
export function omitClientMembers({
  functions: _functions,
  readModes: _readModes,
  promises: _promises,
  needsLeader: _needsLeader,
  hasSessions: _hasSessions,
  isolation: _isolation,
  requests: _requests,
  batchLoading: _batchLoading,
  clientProtocol: _clientProtocol,
  readServerSettings: _readServerSettings,
  topology: _topology,
  meter: _meter,
  unconfiguredReadMode: _unconfiguredReadMode,
  ...others
}: Partial<Target>): Partial<Target> {
  return others;
}
