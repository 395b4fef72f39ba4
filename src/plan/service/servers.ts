/** The servers that a target file `uses`: built-in targets and target files, under the names of their roles. */
import { kill } from '../../../nemesis/kill.ts';
import { pause } from '../../../nemesis/pause.ts';
import { wasFaultInjected } from '../../analysis/anomalies/excuses.ts';
import { listEffects } from '../../contracts/fault-effects.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import type { ServerDefinition, UsedServer } from '../../contracts/servers.ts';
import type { LaunchRequest, LaunchSpec, Target } from '../../contracts/target.ts';
import { buildAddressFields } from '../../clusters/launch-request.ts';
import { defined } from '../../lib/assert.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { UnparsedSettingValues } from '../../targets/define-settings.ts';
import { invalidPropertyError } from '../../targets/file/definition.ts';
import { isTargetFileSpecifier } from '../../targets/file/load.ts';
import type { UserCodeBoundary } from '../../targets/file/user-code.ts';
import { TARGETS } from '../../targets/index.ts';
import { findInCatalog, splitVersion, whyNotFetchable } from '../../targets/install/catalog.ts';
import type { ServerInit } from '../server-init.ts';
import { loadFileServer } from './file-server.ts';
import { loadInit } from './init.ts';

const NODES_MAX = 9;

/** One entry of `uses`. Its target sees only its own nodes, under the names n1 … nN. */
export class Server {
  readonly role: string;
  readonly nodes: readonly NodeId[];
  readonly init: ServerInit | undefined;
  /** Undefined for a built-in target. */
  readonly code: UserCodeBoundary | undefined;
  readonly #definition: ServerDefinition;
  readonly #target: Target;

  constructor(
    role: string,
    definition: ServerDefinition,
    { target, init, code }: Pick<Server, 'init' | 'code'> & { readonly target: Target },
  ) {
    const { nodes = 1 } = definition;
    this.role = role;
    this.nodes = Array.from({ length: nodes }, (_, i) =>
      nodeId(nodes === 1 ? role : `${role}-${i + 1}`),
    );
    this.init = init;
    this.code = code;
    this.#definition = definition;
    this.#target = target;
  }

  /** A setting reaches the server under the name of its role, or of its target. */
  hasSetting(name: string): boolean {
    return [this.role, this.#target.name].some((prefix) => name.startsWith(`${prefix}.`));
  }

  /** Returns all settings of the server under the name of its role. */
  resolveSettings(given: UnparsedSettingValues): UnparsedSettingValues {
    const resolved = this.#target.resolveSettings(this.#toOwnSettings(given));
    return replacePrefix(resolved, this.#target.name, this.role);
  }

  /** @throws UserError (`usage`, GONG-E960) if the settings need nodes that no URL describes */
  configure(settings: UnparsedSettingValues): Target {
    const target = this.#target.withSettings?.(this.#toOwnSettings(settings)) ?? this.#target;
    const needsAddresses = target.needsOwnAddresses === true && this.nodes.length > 1;
    if (target.roles === undefined && !needsAddresses) return target;
    throw usageError({
      code: 'GONG-E960',
      what: `Gong cannot start this cluster of ${target.name} as the server ${this.role}`,
      why: 'its nodes would advertise addresses that bypass the links of the instances',
      fix: 'use a single node, or describe the cluster in a file for --compose',
    });
  }

  describe(settings: UnparsedSettingValues): UsedServer {
    const { role, nodes } = this;
    const target = this.configure(settings);
    const own = target.resolveSettings(this.#toOwnSettings(settings));
    const { weaknesses = [] } = target.promises({
      readMode: target.readModes[0] ?? '',
      settings: own,
      nodes: nodes.length,
      controlsNodes: true,
    });
    const effects = listEffects({ effects: ['crashes-node', 'crashes-cluster'] });
    const losesWrites = weaknesses.some(
      ({ allows, faults }) =>
        allows.includes('lost-write') &&
        (faults === undefined ||
          wasFaultInjected(faults, [{ kind: 'kill', shape: 'all', effects }])),
    );
    const { target: name, exitOnOutage = false } = this.#definition;
    const survives = (kind: string): boolean => {
      if (this.code === undefined) return true;
      const further = target.survivesWith?.(own, nodes.length) ?? [];
      // `role=NAME` strikes one node of the server, which may be its only one.
      const names = [kind, `${kind}:${nodes.length === 1 ? 'all' : 'one'}`];
      return [...(target.survives ?? [kind]), ...further].some((one) => names.includes(one));
    };
    const [survivesKill, survivesPause] = [
      !losesWrites && survives(kill.kind),
      survives(pause.kind),
    ];
    return { role, target: name, nodes, survivesKill, survivesPause, exitOnOutage };
  }

  /** @param target - the result of `configure` */
  launch(target: Target, request: LaunchRequest): LaunchSpec {
    const rename = (id: string): NodeId => nodeId(`n${this.nodes.indexOf(nodeId(id)) + 1}`);
    const own = request.nodes.filter(({ id }) => this.nodes.includes(id));
    const { clusterId, dataDir, common } = request;
    const hosts = this.nodes.map((id) => [rename(id), common?.hosts[id] ?? ''] as const);
    const { target: name, version } = splitVersion(this.#definition.target);
    const spec = target.launch?.({
      ...buildAddressFields(
        rename(request.node),
        own.map((one) => ({ ...one, id: rename(one.id) })),
      ),
      clusterId,
      dataDir,
      initial: this.nodes.map(rename),
      settings: target.resolveSettings(this.#toOwnSettings(request.settings)),
      ...(common && { common: { ...common, hosts: Object.fromEntries(hosts) } }),
      ...(version !== undefined &&
        this.code === undefined && { version: findInCatalog(name, version)?.version ?? version }),
    });
    return defined(spec, `${name} has no launch function`);
  }

  /** Returns the URL of each node, as the instance of this request must use it. */
  listUrls({ nodes, common }: LaunchRequest): readonly string[] {
    const access = defined(this.#target.asServer, `${this.#target.name} is no server`);
    return nodes
      .filter(({ id }) => this.nodes.includes(id))
      .map(({ host, clientPort, peerPort: linkPort }) =>
        access.formatUrl(`${host}:${common === undefined ? clientPort : linkPort}`),
      );
  }

  #toOwnSettings(given: UnparsedSettingValues): UnparsedSettingValues {
    const { name } = this.#target;
    const ofFile = Object.entries(this.#definition.set ?? {}).map(([setting, value]) => [
      setting.startsWith(`${name}.`) ? setting : `${name}.${setting}`,
      value,
    ]);
    return {
      ...Object.fromEntries(ofFile),
      ...replacePrefix(given, name, name),
      ...replacePrefix(given, this.role, name),
    };
  }
}

/** Returns only the settings that have the old prefix. */
function replacePrefix(
  settings: UnparsedSettingValues,
  from: string,
  to: string,
): UnparsedSettingValues {
  const own = Object.entries(settings).filter(([name]) => name.startsWith(`${from}.`));
  return Object.fromEntries(own.map(([name, value]) => [to + name.slice(from.length), value]));
}

/** Returns the names of the built-in targets that `uses` accepts. */
export function listServerTargets(): readonly string[] {
  return [...TARGETS].filter(([, make]) => isServerTarget(make())).map(([name]) => name);
}

function isServerTarget(target: Target): boolean {
  const { asServer } = target;
  return (
    asServer !== undefined && asServer.hasMovingPrimary !== true && target.launch !== undefined
  );
}

/**
 * @param moduleScope - see `runInModuleScope`
 * @throws UserError (`usage`): GONG-E143 for an invalid entry, GONG-E035 for a missing file
 */
export async function loadServers(
  file: string,
  uses: Readonly<Record<string, ServerDefinition>>,
  moduleScope?: string,
): Promise<readonly Server[]> {
  const servers: Server[] = [];
  for (const [role, given] of Object.entries(uses)) {
    const { target, code } = isTargetFileSpecifier(given.target)
      ? await loadFileServer(file, role, given, moduleScope)
      : { target: findBuiltInServer(file, role, given.target), code: undefined };
    const { nodes = (code && target.nodesDefault?.({})) ?? 1 } = given;
    const invalidCount = (why: string): Error =>
      invalidPropertyError(file, `uses.${role}.nodes`, why);
    if (nodes > NODES_MAX) throw invalidCount(`exceeds ${NODES_MAX}`);
    if (nodes > 1 && target.sharesDataDir === true)
      throw invalidCount('must be 1, because the nodes of a server cannot share a data directory');
    const takesScripts = target.asServer?.runScript !== undefined;
    const init =
      given.init === undefined ? undefined : loadInit(file, role, given.init, takesScripts);
    servers.push(new Server(role, { ...given, nodes }, { target, init, code }));
  }
  return servers;
}

/** @throws UserError (`usage`, GONG-E143) */
export function findBuiltInServer(file: string, role: string, specifier: string): Target {
  const invalid = (why: string): Error => invalidPropertyError(file, `uses.${role}.target`, why);
  const { target: name, version } = splitVersion(specifier);
  const target = TARGETS.get(name)?.();
  if (target === undefined || !isServerTarget(target))
    throw invalid(`must be the path of a target file, or one of ${listServerTargets().join(', ')}`);
  const why = version === undefined ? undefined : whyNotFetchable(name, version);
  if (why !== undefined) throw invalid(`names an unusable version: ${why}`);
  return target;
}
