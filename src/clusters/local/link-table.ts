import type { LinkDelay, LinkTraffic } from '../../contracts/cluster.ts';
import type { Link } from '../../contracts/names.ts';
import { assert, assertNever, defined } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { LinkSocksProxy } from './link-dialer.ts';
import { LinkProxy } from './link-proxy.ts';
import type { SocksProxySpec, LinkRequest, LinkSpec, SupervisorResult } from './protocol.ts';

/** The link proxies of a cluster and their active faults. */
export class LinkTable implements AsyncDisposable {
  readonly #proxies = new Map<string, LinkProxy>();
  /** The function that heals each fault, by the fault id that the harness chose. */
  readonly #heals = new Map<number, () => void>();
  #dialer: LinkSocksProxy | undefined;

  async handleRequest(request: LinkRequest): Promise<SupervisorResult> {
    switch (request.type) {
      case 'open':
        await this.open(request.links, request.dialer);
        return null;
      case 'cut':
        this.cut(request.fault, request.links);
        return null;
      case 'slow':
        this.slow(request.fault, request.links, request.delay);
        return null;
      case 'throttle':
        this.throttle(request.fault, request.links, request.bytesPerSecond);
        return null;
      case 'reset-every':
        this.resetEvery(request.fault, request.links, request.everyNs);
        return null;
      case 'heal':
        this.heal(request.fault);
        return null;
      case 'heal-all':
        this.healAll();
        return null;
      case 'reset':
        return this.reset(request.links);
      case 'traffic':
        return this.traffic(request.link);
      default:
        return assertNever(request);
    }
  }

  /** @throws the system error when a proxy cannot listen; proxies already opened stay open */
  async open(links: readonly LinkSpec[], dialer?: SocksProxySpec): Promise<void> {
    for (const link of links) {
      assert(!this.#proxies.has(linkKey(link)), `link ${linkKey(link)} is already open`);
      this.#proxies.set(linkKey(link), await LinkProxy.listen(link));
    }
    if (dialer === undefined) return;
    this.#dialer = await LinkSocksProxy.listen(dialer, (link, socket) => {
      this.#getLinkProxy(link).take(socket);
    });
  }

  /** Cuts, delays and throttles are all active by the time their method returns. */
  cut(fault: number, links: readonly Link[]): void {
    const proxies = this.#proxiesOf(links);
    this.#injectFault(fault, () => {
      for (const proxy of proxies) proxy.hold();
      return () => {
        for (const proxy of proxies) proxy.release();
      };
    });
  }

  slow(fault: number, links: readonly Link[], delay: LinkDelay): void {
    const proxies = this.#proxiesOf(links);
    this.#injectFault(fault, () => {
      // Delays are compared by identity, so each fault needs its own object.
      const own = { ...delay };
      for (const proxy of proxies) proxy.addDelay(own);
      return () => {
        for (const proxy of proxies) proxy.removeDelay(own);
      };
    });
  }

  throttle(fault: number, links: readonly Link[], bytesPerSecond: number): void {
    const proxies = this.#proxiesOf(links);
    this.#injectFault(fault, () => {
      const own = { bytesPerSecond };
      for (const proxy of proxies) proxy.addThrottle(own);
      return () => {
        for (const proxy of proxies) proxy.removeThrottle(own);
      };
    });
  }

  /** Resets the links immediately and then periodically. */
  resetEvery(fault: number, links: readonly Link[], everyNs: number): void {
    this.#injectFault(fault, () => {
      this.reset(links);
      const timer = setInterval(() => this.reset(links), everyNs / MILLISECOND);
      return () => clearInterval(timer);
    });
  }

  /** Returns the number of connections that were reset. */
  reset(links: readonly Link[]): number {
    return this.#proxiesOf(links).reduce((count, proxy) => count + proxy.reset(), 0);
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

  traffic(link: Link): LinkTraffic {
    return this.#getLinkProxy(link).traffic();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.healAll();
    this.#dialer?.[Symbol.dispose]();
    await Promise.all([...this.#proxies.values()].map((proxy) => proxy[Symbol.asyncDispose]()));
  }

  /** @param begin - injects the fault and returns the function that heals it */
  #injectFault(fault: number, begin: () => () => void): void {
    assert(!this.#heals.has(fault), `fault ${fault} is already active`);
    this.#heals.set(fault, begin());
  }

  #proxiesOf(links: readonly Link[]): readonly LinkProxy[] {
    return links.map((link) => this.#getLinkProxy(link));
  }

  #getLinkProxy(link: Link): LinkProxy {
    return defined(this.#proxies.get(linkKey(link)), `unknown link ${linkKey(link)}`);
  }
}

function linkKey(link: Link): string {
  return `${link.from}->${link.to}`;
}
