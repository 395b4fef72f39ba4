import type { Cluster } from '../../contracts/cluster.ts';
import type { FaultControls, FaultNode } from '../../contracts/custom-nemesis.ts';
import type { FaultEffect } from '../../contracts/fault-effects.ts';
import type { NodeId } from '../../contracts/names.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { formatValue } from '../../targets/file/error-text.ts';

const RECORDED_ACTIONS_MAX = 20;

/** Performs the requests of one custom fault on the cluster. Disposal undoes them. */
export class CustomFaultControls implements AsyncDisposable {
  readonly actions: string[] = [];
  readonly effects: Set<FaultEffect> = new Set();
  /** The nodes that the disposal must start. */
  readonly stopped: Set<NodeId> = new Set();
  readonly #cluster: Cluster;
  readonly #paused = new Set<NodeId>();
  readonly #cuts = new AsyncDisposableStack();
  /** The requests run in order, even if the user's code does not await them. */
  #last: Promise<unknown> = Promise.resolve();
  #isDisposed = false;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  readonly api: FaultControls = {
    kill: (node) =>
      this.#controlProcess('kill', node, async (id, processes) => {
        this.effects.add('may-crash-node').add('may-restart-node');
        this.#paused.delete(id);
        this.stopped.add(id);
        await processes.kill(id);
      }),
    start: (node) => this.#controlProcess('start', node, (id) => this.#start(id)),
    pause: (node) =>
      this.#controlProcess('pause', node, async (id, processes) => {
        if (this.stopped.has(id)) return;
        this.effects.add('may-pause-node');
        this.#paused.add(id);
        await processes.pause(id);
      }),
    resume: (node) => this.#controlProcess('resume', node, (id) => this.#resume(id)),
    isolate: (...nodes) => {
      const links = requireControl('isolate', this.#cluster.links);
      const inside = nodes.map((node) => this.#toId('isolate', node));
      const outside = this.#cluster.nodes.filter((id) => !inside.includes(id));
      const cut = inside.flatMap((one) =>
        outside.flatMap((other) => [
          { from: one, to: other },
          { from: other, to: one },
        ]),
      );
      if (cut.length === 0) throw new RangeError('cluster.isolate needs some but not all nodes');
      return this.#enqueue(`isolate ${inside.join(' ')}`, async () => {
        this.#cuts.use(await links.cut(cut));
      });
    },
  };

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    await this.#last;
    await awaitAllSettled([
      this.#cuts.disposeAsync(),
      ...Array.from(this.#paused, (id) => this.#resume(id)),
      ...Array.from(this.stopped, (id) => this.#start(id)),
    ]);
  }

  async #start(id: NodeId): Promise<void> {
    if (this.stopped.delete(id)) await this.#cluster.processes?.start(id);
  }

  async #resume(id: NodeId): Promise<void> {
    if (this.#paused.delete(id)) await this.#cluster.processes?.resume(id);
  }

  #controlProcess(
    name: string,
    node: FaultNode,
    act: (id: NodeId, processes: NonNullable<Cluster['processes']>) => Promise<void>,
  ): Promise<void> {
    const processes = requireControl(name, this.#cluster.processes);
    const id = this.#toId(name, node);
    return this.#enqueue(`${name} ${id}`, () => act(id, processes));
  }

  #enqueue(action: string, act: () => Promise<void>): Promise<void> {
    // A timer of the user's code must not start a fault that nothing would heal.
    if (this.#isDisposed) return Promise.resolve();
    if (this.actions.length < RECORDED_ACTIONS_MAX) this.actions.push(action);
    const done = this.#last.then(act).catch((cause: unknown) => {
      throw new UserError({
        kind: 'infrastructure',
        code: 'GONG-E034',
        what: `"${action}" of a custom fault did not take effect`,
        why: errorMessage(cause),
        fix: 'check the node logs, and run again',
        cause,
      });
    });
    this.#last = done.catch(() => {});
    return done;
  }

  #toId(name: string, node: FaultNode | undefined): NodeId {
    const id = this.#cluster.nodes.find((one) => one === node?.id);
    if (id !== undefined) return id;
    throw new TypeError(`cluster.${name} needs an element of nodes, not ${formatValue(node)}`);
  }
}

function requireControl<Control>(name: string, control: Control | undefined): Control {
  if (control !== undefined) return control;
  throw new Error(`cluster.${name} works only if Gong starts the nodes`);
}
