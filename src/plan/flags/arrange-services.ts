import type { ComposeStack } from '../../clusters/docker/compose/stack.ts';
import type { ArrangedServices, DescribedService, Target } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';

/** A stack with what its file implies for the settings of the target. */
export type ArrangedStack = ComposeStack & Partial<Omit<ArrangedServices, 'nodes'>>;

/**
 * Lets a target with several kinds of server order the nodes, and choose their ports.
 *
 * @param given - the user's settings of the target
 */
export function arrangeStack(
  stack: ComposeStack,
  target: Target | undefined,
  given: Readonly<Record<string, string>>,
): ArrangedStack {
  const describe = (name: string): DescribedService => {
    const {
      image = '',
      entrypoint,
      command,
      ports = [],
      expose = [],
    } = stack.model.services[name] ?? {};
    return {
      name,
      image,
      command: [entrypoint ?? [], command ?? []].flat().join(' '),
      ports: [
        ...ports.flatMap(({ target: port = [] }) => port),
        ...expose.map((port) => Number.parseInt(port, 10)),
      ],
    };
  };
  const byService = new Map(stack.nodes.map((node) => [node.service, node]));
  const others = Object.keys(stack.model.services).filter((name) => !byService.has(name));
  const arranged = target?.arrangeServices?.(
    [...byService.keys()].map(describe),
    others.map(describe),
    given,
  );
  if (arranged === undefined) return stack;
  const specialPorts = arranged.nodes.flatMap(({ ownPort = [] }) => ownPort);
  const nodes = arranged.nodes.map(({ name, ownPort }) => {
    const node = defined(byService.get(name), `${name} is no node`);
    // A server that lists no port has taken the first port of any other node.
    const isBorrowed = specialPorts.includes(node.clientPort) && describe(name).ports.length === 0;
    const standardPort = isBorrowed ? target?.standardPorts?.client : undefined;
    return { ...node, clientPort: ownPort ?? standardPort ?? node.clientPort };
  });
  return { ...stack, ...arranged, nodes };
}
