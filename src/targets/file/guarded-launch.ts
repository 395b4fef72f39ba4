import { existsSync } from 'node:fs';
import path from 'node:path';
import type { Cluster } from '../../contracts/cluster.ts';
import type { NodeId } from '../../contracts/names.ts';
import type {
  ContainerDefinition,
  DriverTargetDefinition,
  LaunchRequest,
  LaunchSpec,
  PerNode,
  ProbeFailure,
  StartedNode,
  Target,
  TargetDefinition,
  UserContainerLaunch,
} from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { splitArgs } from '../../lib/text.ts';
import { isRecord } from '../responses.ts';
import { mapNodesToRoleNames } from '../roles.ts';
import { isArgumentList, isStringRecord } from './definition.ts';
import { formatError, isProgrammingError, joinLines } from './error-text.ts';
import { requireExistingPath, resolveLaunchPaths, type SearchDirectories } from './launch-paths.ts';
import { callUserFunction, targetFileError, type UserCodeBoundary } from './user-code.ts';

type StartMembers = Pick<Target, 'launch' | 'launchNotes' | 'versions' | 'container' | 'bootstrap'>;

/** Wraps the members of a target file that start nodes, and remembers each node's request. */
export class GuardedLauncher {
  readonly #definition: Partial<TargetDefinition>;
  readonly #code: UserCodeBoundary;
  readonly #searchDirs: SearchDirectories;
  readonly #requests = new Map<NodeId, LaunchRequest>();
  readonly #missingPaths = new Set<string>();

  constructor(definition: Partial<TargetDefinition>, code: UserCodeBoundary) {
    this.#definition = definition;
    this.#code = code;
    this.#searchDirs = { workingDir: process.cwd(), folder: path.dirname(path.resolve(code.file)) };
  }

  /** Returns the role of the node that was launched with this client URL. */
  roleAt(url: string): string | undefined {
    const request = this.#requests
      .values()
      .find(({ host, clientPort }) => url === `http://${host}:${clientPort}`);
    return request?.roles?.[request.node];
  }

  /** @param cluster - undefined during the launch, when only local nodes are probed */
  listStartedNodes(cluster: Pick<Cluster, 'url'> | undefined): readonly StartedNode[] {
    return Array.from(this.#requests.values(), (request) => ({
      ...request,
      url: cluster?.url(request.node) ?? `http://${request.host}:${request.clientPort}`,
    }));
  }

  buildTargetMembers(): StartMembers {
    const { container } = this.#definition;
    const hasLaunch = this.#definition.launch !== undefined;
    if (!hasLaunch && container === undefined) return {};
    return {
      ...(hasLaunch && {
        launch: (request) => this.#readLaunchSpec(this.#completeRequest(request)),
        launchNotes: () => [...this.#missingPaths],
        versions: {},
      }),
      ...(container && { container: this.#wrapContainer(container) }),
      ...(this.#definition.bootstrap !== undefined && {
        bootstrap: (urls, timeoutNs, signal) => this.#bootstrap(urls, timeoutNs, signal),
      }),
    };
  }

  /** Returns the command of the file's client driver. */
  readDriverSpec({ command, args, ...others }: DriverTargetDefinition['client']): LaunchSpec {
    const isWhole =
      args !== undefined || existsSync(path.resolve(this.#searchDirs.folder, command));
    const [program, ...words] = isWhole ? [command, ...(args ?? [])] : splitArgs(command);
    return this.#parseCommand({ ...others, command: program, args: words });
  }

  #completeRequest(request: LaunchRequest): LaunchRequest {
    const { roles } = this.#definition;
    const complete = { ...request, ...(roles && { roles: mapNodesToRoleNames(roles, request) }) };
    this.#requests.set(request.node, complete);
    return complete;
  }

  #readLaunchSpec(request: LaunchRequest): LaunchSpec {
    const code = this.#code;
    const spec: unknown = callUserFunction(code, 'launch', () =>
      this.#definition.launch?.(request),
    );
    if (!isRecord(spec)) throw targetFileError(code, 'launch must return an object with a command');
    const { restart } = spec;
    const first = this.#parseCommand(spec, request.dataDir);
    if (restart === undefined) return first;
    if (!isRecord(restart))
      throw targetFileError(code, 'launch must return restart as an object, such as { args }');
    return { ...first, restart: this.#parseCommand({ ...spec, ...restart }, request.dataDir) };
  }

  #parseCommand(
    { command, args = [], env = {}, cwd }: Record<string, unknown>,
    dataDir?: string,
  ): LaunchSpec {
    const invalid = (text: string): Error => targetFileError(this.#code, `launch ${text}`);
    if (typeof command !== 'string' || command === '') throw invalid('returned no command');
    if (!isArgumentList(args)) throw invalid('must return args as an array of strings');
    if (!isStringRecord(env)) throw invalid('must return env as an object of strings');
    if (cwd !== undefined && typeof cwd !== 'string') throw invalid('must return cwd as a string');
    const given = { command, args, env, ...(cwd === undefined ? {} : { cwd }) };
    const { spec, missing } = resolveLaunchPaths(given, this.#searchDirs, dataDir);
    for (const note of missing) this.#missingPaths.add(note);
    return spec;
  }

  #wrapContainer(container: ContainerDefinition): UserContainerLaunch {
    const { image, dockerfile = '', dataDir, clientPort, peerPort } = container;
    const [code, searchDirs] = [this.#code, this.#searchDirs];
    return {
      // A run without containers must not fail because of a missing Dockerfile.
      get source() {
        if (image !== undefined) return { image };
        return { dockerfile: requireExistingPath('dockerfile', dockerfile, searchDirs) };
      },
      dataDir,
      clientPort,
      peerPort,
      launch: (given) => {
        const request = this.#completeRequest(given);
        const read = (name: string, value: PerNode<unknown>): unknown =>
          typeof value === 'function'
            ? callUserFunction(code, `container.${name}`, () => value(request))
            : value;
        const readCommand = (name: 'command' | 'restartCommand'): readonly string[] | undefined => {
          const command = read(name, container[name]);
          if (command === undefined || isArgumentList(command)) return command;
          throw targetFileError(code, `container.${name} must return an array of strings`);
        };
        const env = read('env', container.env) ?? {};
        if (!isStringRecord(env))
          throw targetFileError(code, 'container.env must return an object of strings');
        const [command, later] = [readCommand('command'), readCommand('restartCommand')];
        return { command, env, ...(later && { restart: { command: later, env } }) };
      },
    };
  }

  async #bootstrap(
    urls: ReadonlyMap<NodeId, string>,
    timeoutNs: number,
    signal: AbortSignal,
  ): Promise<ProbeFailure | undefined> {
    // The nodes of a Compose file have no launch requests, and their stack bootstraps them.
    if (this.#requests.size === 0) return undefined;
    const nodes = Array.from(urls, ([node, url]) => {
      return { ...defined(this.#requests.get(node), `${node} was not launched`), url };
    });
    try {
      const run = (): Promise<void> | void => this.#definition.bootstrap?.(nodes);
      await this.#code.runWithTimeout(timeoutNs / MILLISECOND, run, signal);
      return undefined;
    } catch (error) {
      const failure = `bootstrap failed: ${formatError(error, joinLines)}`;
      return { failure, isMistake: isProgrammingError(error) };
    }
  }
}
