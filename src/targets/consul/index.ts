import { fileURLToPath } from 'node:url';
import { SECOND } from '../../lib/duration.ts';
import type { ConsistencyPromise, LaunchableTarget, Target } from '../../contracts/target.ts';
import { requireProgram } from '../install/find.ts';
import { connectTo, MODELS } from './client.ts';
import { consulInContainer, consulNode, hasGrpcTlsPort } from './launch.ts';
import { SESSION_SECONDS_MIN } from './locks.ts';
import { Prober } from './probe.ts';
import { consulSettings } from './settings.ts';

const WRAPPER = fileURLToPath(new URL('./wrapper.ts', import.meta.url));

/** Creates the target for Consul's key-value store, which uses the HTTP API. */
export function makeConsulTarget(): Target & LaunchableTarget {
  const prober = new Prober();
  let hasGrpcTls: boolean | undefined;
  let sessionSecondsMin: number = SESSION_SECONDS_MIN.default;
  return {
    name: 'consul',
    readModes: ['default', 'consistent', 'stale'],
    functions: ['read', 'write', 'cas', 'acquire', 'renew', 'release'],
    hasLeader: true,
    // The read mode applies to registers only.
    promises: ({ readMode, model = 'register' }) =>
      promises(model.endsWith('register') ? readMode : 'consistent'),
    fatalPatterns: FATAL_PATTERNS,
    launch(request) {
      sessionSecondsMin = SESSION_SECONDS_MIN.launched;
      const program = requireProgram('consul', request.version);
      hasGrpcTls ??= hasGrpcTlsPort(program);
      return consulNode(request, { program, hasGrpcTls, wrapper: [process.execPath, WRAPPER] });
    },
    container: {
      image: 'consul',
      launch(request) {
        sessionSecondsMin = SESSION_SECONDS_MIN.launched;
        return consulInContainer(request);
      },
    },
    resolveSettings: consulSettings.resolve,
    // A follower times out after 1 to 2 s, and an election takes at most as long again.
    electionTimeoutNsMax: (settings) => 4 * SECOND * consulSettings.parse(settings).raftMultiplier,
    probe: (url, timeoutNs) => prober.probe(url, timeoutNs),
    connect: (url, options) =>
      connectTo(url, options, { nameOf: () => prober.nameOf(url), sessionSecondsMin }),
  };
}

/** Matches Go crashes, and panics in request handlers, which the process survives. */
const FATAL_PATTERNS = [/^(panic|fatal error): /, /\bhttp: panic serving /];

/** Returns the guarantee that Consul's documentation gives for a consistency mode. */
function promises(readMode: string): ConsistencyPromise {
  if (readMode === 'consistent') return { consistency: 'linearizable', models: MODELS };
  const needsOldLeader = readMode === 'default';
  const note = needsOldLeader
    ? 'a deposed leader serves reads until its lease expires'
    : 'any server serves reads from its local state, without contacting the others';
  return { consistency: 'weaker', models: MODELS, allows: ['stale-read'], note, needsOldLeader };
}
