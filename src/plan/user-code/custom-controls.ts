import { CLIENTS_END } from '../../clusters/role-links.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { Cluster, LinkControl } from '../../contracts/cluster.ts';
import type { FaultControls, FaultNode, LinkEnd } from '../../contracts/custom-nemesis.ts';
import type { FaultEffect } from '../../contracts/fault-effects.ts';
import type { Link, NodeId } from '../../contracts/names.ts';
import type { InjectionContext } from '../../contracts/nemesis.ts';
import { REMOVED_NODE_GRACE_NS } from '../../harness/client-router.ts';
import { awaitAllSettled } from '../../lib/await-all-settled.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { formatValue } from '../../targets/file/error-text.ts';

const RECORDED_ACTIONS_MAX = 20;
const DELAY_MS_MAX = 60_000;
/** The responses in between arrive, so that handshakes and retries can succeed. */
const RESPONSE_LOSS_INTERVAL_NS = 100 * MILLISECOND;

/** An erased node may serve an empty store, so the clients must have left it. */
const ERASE_DELAY_NS = REMOVED_NODE_GRACE_NS + 200 * MILLISECOND;

export type CustomFaultRun = InjectionContext & {
  readonly cluster: Cluster;
  readonly clock: Clock;
};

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
  readonly #run: CustomFaultRun;
  readonly #declared: readonly FaultEffect[];
  /** Held while a node is killed or paused. */
  #lock: Disposable | undefined;
  #lockWait: { readonly totalNs: number; readonly sinceNs?: number } = { totalNs: 0 };

  constructor(run: CustomFaultRun, declared: readonly FaultEffect[]) {
    this.#run = run;
    this.#cluster = run.cluster;
    this.#declared = declared;
  }

  /** The time for which the requests have waited for other faults so far. */
  get waitedNs(): number {
    const { totalNs, sinceNs } = this.#lockWait;
    return totalNs + (sinceNs === undefined ? 0 : this.#run.clock.now() - sinceNs);
  }

  readonly api: FaultControls = {
    kill: (node) =>
      this.#controlProcess('kill', node, async (id, processes) => {
        this.effects.add('may-crash-node').add('may-restart-node');
        await this.#kill(id, processes);
      }),
    start: (node) => this.#controlProcess('start', node, (id) => this.#start(id)),
    pause: (node) =>
      this.#controlProcess('pause', node, async (id, processes) => {
        if (this.stopped.has(id)) return;
        await this.#lockNodes();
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
    cut: (from, to) => this.#disturbLinks('cut', from, to, (control, links) => control.cut(links)),
    delay: (from, to, milliseconds) => {
      if (!(milliseconds > 0 && milliseconds <= DELAY_MS_MAX))
        throw new RangeError(`cluster.delay needs up to ${DELAY_MS_MAX} milliseconds`);
      const delay = { delayNs: Math.ceil(milliseconds * MILLISECOND), jitterNs: 0 };
      return this.#disturbLinks('delay', from, to, (control, links) =>
        control.delayTraffic(links, delay),
      );
    },
    reset: (from, to) =>
      this.#disturbLinks(
        'reset',
        from,
        to,
        async (control, links) => void (await control.reset(links)),
      ),
    loseResponses: (from, to) => {
      if (from !== 'clients' && this.#cluster.hasLinkProxies !== true)
        throw new Error('cluster.loseResponses needs --cluster local');
      return this.#disturbLinks('loseResponses', from, to, (control, links) =>
        control.loseResponses?.(links, RESPONSE_LOSS_INTERVAL_NS),
      );
    },
    erase: (node) => {
      if (!mayEraseNodes(this.#declared))
        throw new Error("cluster.erase needs effects: ['changes-members', 'may-erase-state']");
      const files = requireControl('erase', this.#cluster.files);
      if (this.#run.view().voters.includes(this.#toId('erase', node)))
        throw new RangeError(
          `cluster.erase needs a node that reportMembers has left out, not ${node.id}`,
        );
      return this.#controlProcess('erase', node, async (id, processes) => {
        await this.#run.clock.sleep(ERASE_DELAY_NS);
        await this.#kill(id, processes);
        {
          await using stored = await files.open(id);
          await stored.removeAll();
        }
        await this.#start(id);
      });
    },
  };

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    await this.#last;
    using _lock = this.#lock;
    await awaitAllSettled([
      this.#cuts.disposeAsync(),
      ...Array.from(this.#paused, (id) => this.#resume(id)),
      ...Array.from(this.stopped, (id) => this.#start(id)),
    ]);
  }

  async #lockNodes(): Promise<void> {
    const { overlap, clock } = this.#run;
    if (this.#lock !== undefined || overlap === undefined) return;
    this.#lockWait = { ...this.#lockWait, sinceNs: clock.now() };
    this.#lock = await overlap.lockNodes();
    this.#lockWait = { totalNs: this.waitedNs };
  }

  #unlockIfAllRun(): void {
    if (this.stopped.size + this.#paused.size > 0) return;
    this.#lock?.[Symbol.dispose]();
    this.#lock = undefined;
  }

  async #kill(id: NodeId, processes: NonNullable<Cluster['processes']>): Promise<void> {
    await this.#lockNodes();
    this.#paused.delete(id);
    this.stopped.add(id);
    await processes.kill(id);
  }

  async #start(id: NodeId): Promise<void> {
    if (this.stopped.delete(id)) await this.#cluster.processes?.start(id);
  }

  async #resume(id: NodeId): Promise<void> {
    if (this.#paused.delete(id)) await this.#cluster.processes?.resume(id);
  }

  #disturbLinks(
    name: string,
    from: LinkEnd,
    to: FaultNode,
    inject: (
      control: LinkControl,
      links: readonly Link[],
    ) => Promise<AsyncDisposable | undefined> | undefined,
  ): Promise<void> {
    const control = requireControl(name, this.#cluster.links);
    if (from === 'clients' && this.#cluster.proxiedUrl === undefined)
      throw new Error(`cluster.${name} of the clients needs effects: ['disturbs-clients']`);
    const [one, other] = [
      from === 'clients' ? CLIENTS_END : this.#toId(name, from),
      this.#toId(name, to),
    ];
    if (one === other) throw new RangeError(`cluster.${name} needs two different nodes`);
    const links = [
      { from: one, to: other },
      { from: other, to: one },
    ];
    return this.#enqueue(`${name} ${from === 'clients' ? from : one} ${other}`, async () => {
      this.#cuts.use(await inject(control, links));
    });
  }

  #controlProcess(
    name: string,
    node: FaultNode,
    act: (id: NodeId, processes: NonNullable<Cluster['processes']>) => Promise<void>,
  ): Promise<void> {
    const processes = requireControl(name, this.#cluster.processes);
    const id = this.#toId(name, node);
    return this.#enqueue(`${name} ${id}`, () =>
      act(id, processes).finally(() => this.#unlockIfAllRun()),
    );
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

export function mayEraseNodes(effects: readonly FaultEffect[]): boolean {
  return effects.includes('changes-members') && effects.includes('may-erase-state');
}

function requireControl<Control>(name: string, control: Control | undefined): Control {
  if (control !== undefined) return control;
  throw new Error(`cluster.${name} works only if Gong starts the nodes`);
}
