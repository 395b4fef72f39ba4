/** The servers that a target file `uses`: built-in targets under the names of their roles. */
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
import { TARGETS } from '../../targets/index.ts';
import { findInCatalog, splitVersion, whyNotFetchable } from '../../targets/install/catalog.ts';
import type { ServerInit } from '../server-init.ts';
import { loadInit } from './init.ts';

const NODES_MAX = 9;

/** One entry of `uses`. Its target sees only its own nodes, under the names n1 … nN. */
export class Server {
  readonly role: string;
  readonly nodes: readonly NodeId[];
  readonly init: ServerInit | undefined;
  readonly #definition: ServerDefinition;
  readonly #target: Target;

  constructor(role: string, definition: ServerDefinition, target: Target, init?: ServerInit) {
    const { nodes = 1 } = definition;
    this.role = role;
    this.nodes = Array.from({ length: nodes }, (_, i) =>
      nodeId(nodes === 1 ? role : `${role}-${i + 1}`),
    );
    this.init = init;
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
    const { weaknesses = [] } = target.promises({
      readMode: target.readModes[0] ?? '',
      settings: target.resolveSettings(this.#toOwnSettings(settings)),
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
    return { role, target: name, nodes, survivesKill: !losesWrites, exitOnOutage };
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
      ...(version !== undefined && { version: findInCatalog(name, version)?.version ?? version }),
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

/** @throws UserError (`usage`): GONG-E143 for an invalid entry, GONG-E035 for a missing script */
export function loadServers(
  file: string,
  uses: Readonly<Record<string, ServerDefinition>>,
): readonly Server[] {
  return Object.entries(uses).map(([role, definition]) => {
    const invalid = (member: string, why: string): Error =>
      invalidPropertyError(file, `uses.${role}.${member}`, why);
    const { target: name, version } = splitVersion(definition.target);
    const target = TARGETS.get(name)?.();
    if (target === undefined || !isServerTarget(target))
      throw invalid('target', `must be one of ${listServerTargets().join(', ')}`);
    const why = version === undefined ? undefined : whyNotFetchable(name, version);
    if (why !== undefined) throw invalid('target', `names an unusable version: ${why}`);
    if ((definition.nodes ?? 1) > NODES_MAX) throw invalid('nodes', `exceeds ${NODES_MAX}`);
    if (definition.init === undefined) return new Server(role, definition, target);
    const init = loadInit(file, role, definition.init, target.asServer?.runScript !== undefined);
    return new Server(role, definition, target, init);
  });
}
