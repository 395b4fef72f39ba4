import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import tls from 'node:tls';
import type { ConsistencyPromise, LaunchableTarget, Target } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeEtcdTarget } from '../etcd/index.ts';
import { ETCD_SNAPSHOTS } from '../etcd/snapshots.ts';
import { BASIC_FOOTPRINT, extendFullStorePattern } from '../footprint.ts';
import { loadRunningCluster, type RunningCluster } from './access.ts';
import type { ApiServer } from './api.ts';
import { connectTo, SUPPORTED_MODELS } from './client.ts';
import { KubernetesLauncher, nodeRolesFor } from './launch.ts';
import { describeRunObjects, RunNamespace } from './namespace.ts';
import { RESOURCES_BY_NAME } from './objects.ts';
import { ApiServerProber } from './probe.ts';
import {
  ACCESS_SETTING_NAMES,
  ETCD_CLIENT_SETTINGS,
  parseSettings,
  resolveOwnSettings,
  splitSettings,
} from './settings.ts';
import { acceptAddresses } from '../endpoints/address-only.ts';

const DEFAULT_API_SERVER_COUNT = 3;

const FATAL_LOG_PATTERNS = [
  /^panic: /,
  // An API server survives a panic in a request handler.
  /apiserver panic'd on /,
  // `wrapper.ts` hides the exit after a fatal error. Only a start without etcd may end that way.
  /^F\d{4} (?!.*(PostStartHook .* failed|context deadline exceeded))/,
];

/** The certificate names the server, and not the proxy. */
function viaProxy({ url, credentials }: ApiServer, proxyUrl: string): ApiServer {
  const checkServerIdentity: typeof tls.checkServerIdentity = (_, certificate) =>
    tls.checkServerIdentity(new URL(url).hostname, certificate);
  return {
    url: `https://${new URL(proxyUrl).host}`,
    credentials: { ...credentials, tls: { ...credentials.tls, checkServerIdentity } },
  };
}

/** Creates the target for the Kubernetes API. Its nodes are API servers and etcd members. */
export function makeKubernetesTarget(): Target & LaunchableTarget {
  const launcher = new KubernetesLauncher();
  const etcd = makeEtcdTarget(launcher.etcdNodes);
  let running: RunningCluster | undefined;
  /** The state of the current run. */
  let attached: { readonly namespace: RunNamespace; readonly prober: ApiServerProber } | undefined;
  const state = () => defined(attached, 'the Kubernetes target is not attached to a cluster');
  const isEtcdMember = (url: string): boolean =>
    running === undefined && !launcher.isApiServer(url);
  const findServer = (url: string): ApiServer | undefined =>
    running === undefined
      ? launcher.findApiServer(url)
      : { url, credentials: running.credentials, renewal: running.renewal };
  /** The URL of the server behind each proxy of the clients. */
  let proxied: ReadonlyMap<string | undefined, string> = new Map();
  const serverAt = (url: string): ApiServer => {
    const server = defined(findServer(proxied.get(url) ?? url), `${url} has not started`);
    return proxied.has(url) ? viaProxy(server, url) : server;
  };

  const target: Target & LaunchableTarget = {
    name: 'kubernetes',
    acceptEndpoints: (urls) =>
      acceptAddresses('kubernetes', urls, {
        tlsScheme: 'https',
        usesPath: true,
        loginFix: 'pass --kubeconfig FILE, or --set kubernetes.tokenFile=FILE',
      }),
    readModes: ['consistent', 'cached'],
    functions: ['read', 'write', 'cas', 'list', 'watch', 'create', 'update', 'delete'],
    // An update of a deleted Lease creates it, so a compare-and-set would not notice the delete.
    registerRequests: { delete: false },
    resources: [...RESOURCES_BY_NAME.keys()],
    // The leader is that of etcd.
    hasLeader: true,
    reportsLaggingTerm: true,
    roles: nodeRolesFor(parseSettings({})),
    survives: ['partition', 'kill', 'pause', 'slow', 'reset'],
    huntSettings: {
      sometimes: [{ 'kubernetes.watchCache': 'false' }, { 'kubernetes.compactionInterval': '1s' }],
    },
    fatalPatterns: [...FATAL_LOG_PATTERNS, ...(etcd.fatalPatterns ?? [])],
    dataFiles: etcd.dataFiles,
    snapshots: ETCD_SNAPSHOTS,
    isHeavy: true,
    startNsMax: 90 * SECOND,
    nodesDefault: (settings) => parseSettings(settings).etcdMembers + DEFAULT_API_SERVER_COUNT,
    promises({ readMode, model, settings }) {
      const { weaknesses } = etcd.promises({ readMode, settings: splitSettings(settings).etcd });
      return { ...promisedConsistency(readMode, model), ...(weaknesses && { weaknesses }) };
    },
    electionTimeoutNsMax: (settings) =>
      defined(etcd.electionTimeoutNsMax?.(splitSettings(settings).etcd), 'etcd has no timeout'),
    async loadClusterAccess(request) {
      running = await loadRunningCluster(request);
      return running?.urls;
    },
    footprint: {
      ...BASIC_FOOTPRINT,
      describe: () => describeRunObjects(running?.namespace),
      stays: false,
      fullStorePattern: extendFullStorePattern(/exceeded quota/),
    },
    clientSettings: ACCESS_SETTING_NAMES,
    resolveSettings(settings) {
      const all = {
        ...resolveOwnSettings(settings),
        ...etcd.resolveSettings(splitSettings(settings).etcd),
      };
      const applies = (name: string): boolean =>
        !ETCD_CLIENT_SETTINGS.includes(name) &&
        ACCESS_SETTING_NAMES.includes(name) === (running !== undefined);
      return Object.fromEntries(Object.entries(all).filter(([name]) => applies(name)));
    },
    withSettings: (settings, endpoints) => ({
      ...target,
      roles: nodeRolesFor(parseSettings(settings)),
      hasLeader: endpoints === undefined,
    }),
    launch: (request) => launcher.launch(request),
    attach({ cluster, options, logDir }) {
      mkdirSync(logDir, { recursive: true });
      const namespace = new RunNamespace(options, {
        fallback: running?.namespace,
        onChosen: (text) => writeFileSync(path.join(logDir, 'namespace.txt'), `${text}\n`),
      });
      const prober = new ApiServerProber();
      attached = { namespace, prober };
      proxied = new Map(cluster.nodes.map((one) => [cluster.proxiedUrl?.(one), cluster.url(one)]));
      return {
        async [Symbol.asyncDispose]() {
          await prober[Symbol.asyncDispose]();
          // A cluster that Gong started is discarded.
          if (running === undefined) return namespace.abandon();
          const servers = cluster.nodes.map((node) => serverAt(cluster.url(node)));
          try {
            await namespace.remove(servers);
          } finally {
            await running.renewal?.cancel();
          }
        },
      };
    },
    async probe(url, timeoutNs) {
      if (isEtcdMember(url)) return etcd.probe(url, timeoutNs);
      const server = findServer(url);
      return server && state().prober.probe(server, timeoutNs);
    },
    async serverVersion(url, timeoutNs) {
      if (!isEtcdMember(url)) return state().prober.readVersion(serverAt(url), timeoutNs);
      const status = await etcd.probe(url, timeoutNs);
      return status && 'version' in status ? `etcd ${status.version}` : undefined;
    },
    prepareClients: (url) => state().namespace.prepare(serverAt(url)),
    connect: (url, options) => connectTo(serverAt(url), state().namespace.scope, options),
  };
  return target;
}

/** The guarantees are from "Kubernetes API Concepts", section "Resource versions". */
function promisedConsistency(readMode: string, model: string | undefined): ConsistencyPromise {
  const models = SUPPORTED_MODELS;
  // The model `kubernetes` allows a cached list to be stale, and checks everything else.
  if (readMode === 'consistent' || model === 'kubernetes')
    return { consistency: 'linearizable', models };
  const note = 'an API server serves reads from its watch cache, which may be arbitrarily old';
  return { consistency: 'weaker', models, allows: ['stale-read'], note };
}
