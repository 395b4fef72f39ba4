import type { LinkControl, LinkTraffic } from '../../contracts/cluster.ts';
import type { Link, NodeId } from '../../contracts/names.ts';
import type { LinkEvidence } from '../../contracts/fault-record.ts';

/** Reads the traffic counters of the links that a fault acts on, as evidence that it works. */
export class LinkTrafficWatcher {
  readonly #control: LinkControl;
  readonly #links: readonly Link[];
  /** The opposite direction of each link that the fault affects in one direction only. */
  readonly #opposite: readonly Link[];
  /** The counters before the fault. All traffic held, delayed or reset since then is evidence. */
  #before: readonly LinkTraffic[] = [];
  /** The counters when the fault took effect. Bytes that the kernel had by then are not a leak. */
  #atActivation: readonly LinkTraffic[] = [];

  constructor(control: LinkControl, links: readonly Link[]) {
    this.#control = control;
    this.#links = links;
    this.#opposite = links
      .filter(({ from, to }) => !links.some((other) => other.from === to && other.to === from))
      .map(({ from, to }) => ({ from: to, to: from }));
  }

  /** Takes the first reading of the counters. Must be called before the fault is injected. */
  async readBaseline(): Promise<void> {
    this.#before = await this.#readCounters();
  }

  /** Takes the second reading. Must be called when the fault has taken effect. */
  async readCountersAtActivation(): Promise<void> {
    this.#atActivation = await this.#readCounters();
  }

  /** Returns the traffic since the earlier readings. Must be called before the heal. */
  async measureTrafficEvidence(victims: readonly NodeId[]): Promise<LinkEvidence> {
    const after = await this.#readCounters();
    const since = (earlier: readonly LinkTraffic[], counter: keyof LinkTraffic) => (i: number) =>
      (after[i]?.[counter] ?? 0) - (earlier[i]?.[counter] ?? 0);
    const forwarded = since(this.#atActivation, 'forwardedBytes');
    const held = since(this.#before, 'heldBytes');
    const total = (of: (i: number) => number, isIncluded: (link: Link) => boolean = () => true) =>
      this.#links.reduce((sum, link, i) => (isIncluded(link) ? sum + of(i) : sum), 0);
    const lostResponses = total(since(this.#before, 'lostResponses'));
    const noiseHolds = total(since(this.#before, 'noiseHolds'));
    const noiseResets = total(since(this.#before, 'noiseResets'));
    return {
      links: this.#links.length,
      forwardedBytes: total(forwarded),
      ...(this.#opposite.length > 0 && {
        oppositeBytes: this.#opposite.reduce(
          (sum, _, i) => sum + forwarded(this.#links.length + i),
          0,
        ),
      }),
      leaked: this.#links
        .filter((_, i) => forwarded(i) > 0)
        .map((link) => `${link.from}->${link.to}`),
      heldFromVictimsBytes: total(held, ({ from }) => victims.includes(from)),
      heldToVictimsBytes: total(held, ({ to }) => victims.includes(to)),
      heldBytes: total(held),
      delayedBytes: total(since(this.#before, 'delayedBytes')),
      lostPackets: total(since(this.#before, 'lostPackets')),
      throttledBytes: total(since(this.#before, 'throttledBytes')),
      resets: total(since(this.#before, 'resets')),
      ...(lostResponses > 0 && { lostResponses }),
      ...(noiseHolds + noiseResets > 0 && { noiseHolds, noiseResets }),
      connections: total(since(this.#before, 'connections')),
      ...(this.#control.disturbMessages && {
        duplicatedMessages: total(since(this.#before, 'duplicatedMessages')),
        reorderedMessages: total(since(this.#before, 'reorderedMessages')),
      }),
      ...(this.#control.isUnused?.() === true && { isUnused: true }),
    };
  }

  #readCounters(): Promise<readonly LinkTraffic[]> {
    return Promise.all(
      [...this.#links, ...this.#opposite].map((link) => this.#control.traffic(link)),
    );
  }
}
