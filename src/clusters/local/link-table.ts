import type { LinkTraffic } from '../../contracts/cluster.ts';
import type { Link } from '../../contracts/names.ts';
import { assert, assertNever, defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { RequestAbandoner } from './abandoned-requests.ts';
import { LinkSocksProxy } from './link-dialer.ts';
import { NoiseSource } from './link-noise.ts';
import { LinkProxy } from './link-proxy.ts';
import type {
  SocksProxySpec,
  LinkFault,
  LinkRequest,
  LinkSpec,
  SupervisorResult,
} from './protocol.ts';

/** The link proxies of a cluster and their active faults. */
export class LinkProxyManager implements AsyncDisposable {
  readonly #proxies = new Map<string, LinkProxy>();
  /** The function that heals each fault, by the fault id that the harness chose. */
  readonly #heals = new Map<number, () => void>();
  #dialer: LinkSocksProxy | undefined;

  async handleRequest(request: LinkRequest): Promise<SupervisorResult> {
    switch (request.type) {
      case 'open':
        await this.startProxies(request.links, request.dialer);
        return null;
      case 'cut':
      case 'slow':
      case 'throttle':
      case 'reset-every':
      case 'lose-responses':
      case 'noise':
        this.inject(request.fault, request.links, request);
        return null;
      case 'heal':
        this.heal(request.fault);
        return null;
      case 'heal-all':
        this.healAll();
        return null;
      case 'reset':
        return this.#proxiesOf(request.links).reduce(
          (count, proxy) => count + proxy.resetConnections(),
          0,
        );
      case 'traffic':
        return this.traffic(request.link);
      default:
        return assertNever(request);
    }
  }

  /** @throws the system error when a proxy cannot listen; proxies already opened stay open */
  async startProxies(links: readonly LinkSpec[], dialer?: SocksProxySpec): Promise<void> {
    for (const link of links) {
      assert(!this.#proxies.has(linkKey(link)), `link ${linkKey(link)} is already open`);
      this.#proxies.set(linkKey(link), await LinkProxy.listen(link));
    }
    if (dialer === undefined) return;
    this.#dialer = await LinkSocksProxy.listen(dialer, (link, socket) => {
      this.#getLinkProxy(link).acceptConnection(socket);
    });
  }

  /** The fault is active on all links by the time this returns. */
  inject(fault: number, links: readonly Link[], what: LinkFault): void {
    assert(!this.#heals.has(fault), `fault ${fault} is already active`);
    this.#heals.set(fault, applyFault(this.#proxiesOf(links), what));
  }

  /** Like `inject`, for a fault whose counters the caller reads in this process. */
  injectAbandoner(fault: number, link: Link, abandoner: RequestAbandoner): void {
    assert(!this.#heals.has(fault), `fault ${fault} is already active`);
    this.#heals.set(fault, this.#getLinkProxy(link).addAbandoner(abandoner));
  }

  /** Has no effect if the fault is already healed. */
  heal(fault: number): void {
    const heal = this.#heals.get(fault);
    this.#heals.delete(fault);
    heal?.();
  }

  healAll(): void {
    for (const fault of this.#heals.keys()) this.heal(fault);
  }

  portOf(link: Link): number {
    return this.#getLinkProxy(link).port;
  }

  traffic(link: Link): LinkTraffic {
    return this.#getLinkProxy(link).traffic();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.healAll();
    this.#dialer?.[Symbol.dispose]();
    await Promise.all([...this.#proxies.values()].map((proxy) => proxy[Symbol.asyncDispose]()));
  }

  #proxiesOf(links: readonly Link[]): readonly LinkProxy[] {
    return links.map((link) => this.#getLinkProxy(link));
  }

  #getLinkProxy(link: Link): LinkProxy {
    return defined(this.#proxies.get(linkKey(link)), `unknown link ${linkKey(link)}`);
  }
}

/** Returns the function that heals the fault. */
function applyFault(proxies: readonly LinkProxy[], fault: LinkFault): () => void {
  switch (fault.type) {
    case 'cut':
      for (const proxy of proxies) proxy.addCut();
      return () => proxies.forEach((proxy) => proxy.removeCut());
    case 'slow': {
      // Delays and throttles are compared by identity, so each fault needs its own object.
      const delay = { ...fault.delay };
      for (const proxy of proxies) proxy.addDelay(delay);
      return () => proxies.forEach((proxy) => proxy.removeDelay(delay));
    }
    case 'throttle': {
      const throttle = { bytesPerSecond: fault.bytesPerSecond };
      for (const proxy of proxies) proxy.addThrottle(throttle);
      return () => proxies.forEach((proxy) => proxy.removeThrottle(throttle));
    }
    case 'reset-every': {
      const resetAll = (): void => proxies.forEach((proxy) => proxy.resetConnections());
      resetAll();
      const timer = setInterval(resetAll, fault.everyNs / MILLISECOND);
      return () => clearInterval(timer);
    }
    case 'lose-responses': {
      const loss = { everyNs: fault.everyNs };
      for (const proxy of proxies) proxy.addResponseLoss(loss);
      return () => proxies.forEach((proxy) => proxy.removeResponseLoss(loss));
    }
    case 'noise': {
      // Each link has its own generator, so that its draws do not depend on the other links.
      const heals = proxies.map((proxy, i) => {
        const source = new NoiseSource({ ...fault.noise, seed: `${fault.noise.seed}/${i}` });
        proxy.addNoise(source);
        return () => proxy.removeNoise(source);
      });
      return () => heals.forEach((heal) => heal());
    }
    default:
      return assertNever(fault);
  }
}

function linkKey(link: Link): string {
  return `${link.from}->${link.to}`;
}
