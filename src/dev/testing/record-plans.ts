/**
 * A preload for `node --import`. It replaces the harness, the launch of clusters and the servers, so
 * that any command line can be planned without them. Each run appends its plan to a file.
 */
import { appendFileSync, readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { endpointsCluster } from '../../clusters/endpoints/endpoints-cluster.ts';
import type { Target } from '../../contracts/target.ts';
import type { HarnessOptions, SessionOptions } from '../../harness/run-options.ts';

export interface PlanRecordingRequest {
  /** Receives one line for each run. */
  readonly file: string;
  /** The command is killed after this many runs. */
  readonly runs: number;
  /** The result of `Target.readServerSettings`. */
  readonly reported: Readonly<Record<string, string>>;
}

/** The fields of one part of a plan, such as a workload, by the title of the part. */
export type PlanSections = Record<string, object>;

export interface RecordedPlan {
  readonly atStart: PlanSections;
  /** After the servers have started and reported. */
  readonly atLoad: PlanSections;
}

const request: PlanRecordingRequest = JSON.parse(process.env['GONG_RECORD_PLANS'] ?? '');
const commandPid = Number((process.env['GONG_RECORD_PLANS_PID'] ??= String(process.pid)));

const RUN_FIELDS = `seed settings readMode readFrom replicasBehind durationNs plantedBug
  extendsSparseLoad linesWaitMs checksSetup checksProtocol stopOnViolation stopsAtStall
  progressTimeoutNs failoverTimeoutNs`;
const WORKLOAD_FIELDS = 'promise isolation load limits stopOnViolation';
const MANIFEST_FIELDS = `cluster nodes workload workloads model isolation clientIsolation allow
  documented terms isSimultaneous rtt`;
const LAUNCH_FIELDS = 'nodes spares hasDirectLinks filtersPackets hasFaults';

function pick(from: object, names: string): object {
  const wanted = names.split(/\s+/);
  return Object.fromEntries(Object.entries(from).filter(([name]) => wanted.includes(name)));
}

/** Carries the options of a launch out of `HarnessOptions.up`. */
class Launch extends Error {
  readonly fields: object;

  constructor(options: { readonly archiveDir?: string }) {
    super('no cluster is launched');
    this.fields = { ...pick(options, LAUNCH_FIELDS), archives: options.archiveDir !== undefined };
  }
}

const IS_SERVERLESS = 'isServerless';
let received: object | undefined;

/** Answers for the servers of a built-in target. The first of them is the primary. */
function withoutServers(target: Target): Target {
  const [withSettings, { footprint }] = [target.withSettings?.bind(target), target];
  return {
    ...Object.assign(target, { [IS_SERVERLESS]: true }),
    ...(withSettings && { withSettings: (...run) => withoutServers(withSettings(...run)) }),
    ...('readServerSettings' in target && { readServerSettings: async () => request.reported }),
    ...(footprint && {
      footprint: { ...footprint, findVolatileData: async () => {}, readQuotas: async () => [] },
    }),
    ...(target.topology && {
      topology: { read: async () => ({ servers: [], summary: [], warnings: [] }), adopt() {} },
    }),
    isReplicated: async () => true,
    probe: async (url) => ({ role: url.endsWith(':1') ? 'leader' : 'follower' }),
    connect: (_url, { model }) => ({
      async invoke({ f, key }) {
        received = { model, f, key };
        return { type: 'fail', error: 'no server' };
      },
      [Symbol.asyncDispose]: async () => {},
    }),
  };
}

/** Returns the form in which each function of the workload reaches a built-in client. */
async function listRequests({ target, workload, readMode }: SessionOptions): Promise<object[]> {
  if (!(IS_SERVERLESS in target)) return [];
  const requests = [];
  for (const f of workload.functions) {
    await using client = target.connect('', { readMode, model: workload.model, inSessions: false });
    await client.invoke({ f, key: 'k0', value: f === 'txn' ? [] : 1 }, 0);
    requests.push({ ...received });
  }
  return requests;
}

function describeManifest(file: string): object {
  const manifest = JSON.parse(readFileSync(file, 'utf8'));
  return { ...pick(manifest, MANIFEST_FIELDS), config: manifest.config };
}

async function describePlan(run: HarnessOptions): Promise<PlanSections> {
  const sections: PlanSections = {
    run: {
      ...pick(run, RUN_FIELDS),
      faults: run.plan.map(({ kind, shape, atNs }) => `${kind}:${shape} at ${atNs}`),
      limits: pick(run.limits ?? {}, 'operationNs settleNs settleAgainNs'),
      audit: run.audit && pick(run.audit, 'isolation restart omitted'),
      startsRaces: run.startsRaces === true,
      seeksOverlap: run.seeksOverlap === true,
      rtt: run.roundTrips?.description,
      isMeasured: run.isMeasurement,
    },
    manifest: describeManifest(run.paths.manifest),
  };
  for (const own of run.workloads) {
    const options = { ...run, ...own };
    const { workload, judge, paths } = options;
    sections[`workload ${workload.name}`] = {
      ...pick(options, WORKLOAD_FIELDS),
      hasWeakReads: options.allowance?.hasWeakReads,
      inSessions: workload.inSessions,
      check: 'settings' in judge ? judge.settings : undefined,
      requests: await listRequests(options),
    };
    if (paths.root !== run.paths.root)
      sections[`manifest of ${workload.name}`] = describeManifest(paths.manifest);
  }
  return sections;
}

async function executeRun(options: HarnessOptions): Promise<never> {
  const { signal, paths } = options;
  const launch = await options.up(signal).then(
    () => ({}),
    (error: unknown) => (error instanceof Launch ? error.fields : Promise.reject(error)),
  );
  const atStart = { launch, ...(await describePlan(options)) };
  const { nodes } = JSON.parse(readFileSync(paths.manifest, 'utf8'));
  const urls = Array.from({ length: nodes }, (_, i) => `tcp://127.0.0.1:${i + 1}`);
  const changed = await options.reconfigure?.(endpointsCluster(urls), signal);
  const atLoad = { launch, ...(await describePlan(changed ?? options)) };
  appendFileSync(request.file, `${JSON.stringify({ atStart, atLoad })}\n`);
  if (readFileSync(request.file, 'utf8').split('\n').length > request.runs)
    for (const pid of [commandPid, process.pid]) process.kill(pid, 'SIGKILL');
  return new Promise(() => setInterval(() => {}, 1000));
}

type Exports = Record<string, unknown>;

const refuseLaunch = (options: object): Promise<never> => Promise.reject(new Launch(options));

/** Returns the exports that replace those of a module, by its path below `src`. */
const SUBSTITUTES: Record<string, (real: Exports) => Exports> = {
  'harness/run.ts': () => ({ executeRun }),
  'analysis/checks/index.ts': () => ({
    startRunJudge: (_history: string, check: object, { isWatching }: Exports) => ({
      settings: { ...check, isWatching },
      [Symbol.asyncDispose]: async () => {},
    }),
  }),
  'targets/index.ts': (real) => {
    const all = real['TARGETS'] as ReadonlyMap<string, () => Target> | undefined;
    return {
      TARGETS: new Map(
        all?.entries().map(([name, make]) => [name, () => withoutServers(make())] as const),
      ),
    };
  },
  'targets/install/find.ts': () => ({ requireProgram: (file: string) => ({ file }) }),
  'clusters/local/launch.ts': () => ({ launchLocalCluster: refuseLaunch }),
  'clusters/messages/launch.ts': () => ({ launchMessageCluster: refuseLaunch }),
  'clusters/messages/handshake.ts': () => ({ requestInitResponse: async () => ({}) }),
  'clusters/netns/launch.ts': () => ({ launchNetnsCluster: refuseLaunch }),
  'clusters/netns/enter.ts': () => ({ isInsideNamespaces: () => true }),
  'clusters/remote/launch.ts': () => ({
    attachRemoteCluster: (_way: unknown, options: object) => refuseLaunch(options),
    nodesLackOneWayCuts: async () => false,
  }),
  'clusters/docker/launch.ts': () => ({ launchDockerCluster: refuseLaunch }),
  'clusters/docker/engine.ts': () => ({
    assertEngineAvailable: async () => {},
    connectEngine: () => Promise.reject(new Error('no engine')),
  }),
  // The file has the canonical form that Compose would print.
  'clusters/docker/compose/project.ts': () => ({
    readComposeProject: async (file: string) => ({
      file,
      program: [],
      model: JSON.parse(readFileSync(file, 'utf8')),
    }),
  }),
};

Object.assign(globalThis, { SUBSTITUTES });
registerHooks({
  load(url, context, next) {
    const file = Object.keys(SUBSTITUTES).find((one) => url.endsWith(`/src/${one}`));
    if (file === undefined) return next(url, context);
    const real = JSON.stringify(`${url}?real`);
    const names = Object.keys(SUBSTITUTES[file]?.({}) ?? {});
    const source = `import * as real from ${real}; export * from ${real};
      export const { ${names.join(', ')} } = SUBSTITUTES[${JSON.stringify(file)}](real);`;
    return { format: 'module', source, shortCircuit: true };
  },
});
