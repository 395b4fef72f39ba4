import type { Cluster } from '../../contracts/cluster.ts';
import type { Link, NodeId } from '../../contracts/names.ts';

/** Each function is called before a fault, and its result is disposed after the heal. */
export interface FaultObserver {
  readonly onLinkFault: (links: readonly Link[]) => Disposable;
  readonly onStorageFault: (nodes: readonly NodeId[]) => Disposable;
}

/** Returns the controls of links and storage, changed so that they report their faults. */
export function observeFaults(
  { links, disks, storage }: Cluster,
  { onLinkFault, onStorageFault }: FaultObserver,
): Partial<Cluster> {
  const ofLinks = [
    'cut',
    'delayTraffic',
    'reset',
    'resetEvery',
    'loseResponses',
    'addNoise',
    'dropPackets',
    'throttle',
  ] as const;
  const onSiteFault = ({ nodes }: { readonly nodes: readonly NodeId[] }) => onStorageFault(nodes);
  return {
    ...(links && { links: observe(links, ofLinks, onLinkFault) }),
    ...(disks && { disks: observe(disks, ['injectFailure', 'failPower'], onStorageFault) }),
    ...(storage && { storage: observe(storage, ['injectAtSite'], onSiteFault) }),
  };
}

/** @param begin - receives the first argument of each of the methods */
function observe<Control extends object>(
  control: Control,
  methods: readonly (keyof Control)[],
  begin: (subject: never) => Disposable,
): Control {
  return new Proxy(control, {
    get(_, name) {
      const member: unknown = Reflect.get(control, name);
      if (typeof member !== 'function') return member;
      if (!methods.some((one) => one === name)) return member.bind(control);
      return async (subject: never, ...rest: unknown[]) => {
        await using active = new AsyncDisposableStack();
        active.use(begin(subject));
        const fault: AsyncDisposable | number = await member.call(control, subject, ...rest);
        // A single reset has no heal.
        if (typeof fault === 'number') return fault;
        active.use(fault);
        const healing = active.move();
        return { ...fault, [Symbol.asyncDispose]: () => healing.disposeAsync() };
      };
    },
  });
}
