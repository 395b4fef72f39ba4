import type { Capability } from '../../contracts/cluster.ts';
import type { Nemesis, NemesisShape } from '../../contracts/nemesis.ts';
import { UserError } from '../../lib/user-error.ts';

/** One word of `--nemesis`: a kind of fault, and the shapes to draw from. */
export interface Selection {
  readonly word: string;
  readonly nemesis: Nemesis;
  /**
   * The shapes to draw from: a single one if the word names it, otherwise all that make sense with
   * this number of nodes.
   */
  readonly shapes: readonly NemesisShape[];
}

export interface SelectionRequest {
  /** The value of `--nemesis`, such as `partition,kill:leader`; empty or `none` for no faults. */
  readonly words: string;
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  readonly capabilities: ReadonlySet<Capability>;
  readonly nodes: number;
  /** How many spare nodes run that are not members; by default none. */
  readonly spares?: number | undefined;
}

/**
 * Reads the words of `--nemesis`.
 *
 * @throws UserError (`usage`): GONG-E021 for an unknown kind, GONG-E023 for an unknown shape,
 *   GONG-E024 for a fault that this cluster cannot do or is too small for
 */
export function selectNemeses(request: SelectionRequest): readonly Selection[] {
  const words = request.words.split(',').map((word) => word.trim());
  const named = words.filter((word) => word !== '' && word !== 'none');
  return [...new Set(named)].map((word) => select(word, request));
}

const IN_CONTAINERS: readonly Capability[] = ['disks', 'loss', 'resources'];

/** Advice for users whose cluster cannot do this kind of fault. */
export function whereDone({ requires }: Nemesis, kind: string): string {
  if (IN_CONTAINERS.includes(requires)) return `leave ${kind} out, or pass --cluster docker`;
  if (requires === 'clocks') {
    return (
      `leave ${kind} out, or pass --cluster docker and a target whose nodes ask the C library for the ` +
      'time: those of raft do, programs in Go such as etcd ask the kernel and can be told no other'
    );
  }
  return requires === 'membership' || requires === 'leadership' || requires === 'damage'
    ? `leave ${kind} out, or choose a target that Gong starts and that says how (its admin, its damage)`
    : `leave ${kind} out, or pass --cluster local`;
}

/** Finds a shape of a nemesis by its name; undefined when there is none. */
export function shapeOf(nemesis: Nemesis, shape: string): NemesisShape | undefined {
  return nemesis.shapes.find((one) => one.shape === shape) ?? nemesis.shapeNamed?.(shape);
}

function select(
  word: string,
  { nemeses, capabilities, nodes, spares = 0 }: SelectionRequest,
): Selection {
  // Split at the first colon only: the shape may be the path of a script.
  const colon = word.indexOf(':');
  const kind = colon < 0 ? word : word.slice(0, colon);
  const shape = colon < 0 ? undefined : word.slice(colon + 1);
  const nemesis = nemeses.get(kind);
  if (nemesis === undefined) {
    throw usage('GONG-E021', {
      what: `no nemesis is called ${JSON.stringify(kind)}`,
      why: `known are ${[...nemeses.keys()].join(', ')}`,
      fix: 'name one of them, as in --nemesis partition,kill:leader',
    });
  }
  if (!capabilities.has(nemesis.requires)) {
    throw usage('GONG-E024', {
      what: `this cluster cannot do ${kind}`,
      why: `it gives no control of ${nemesis.requires}`,
      fix: whereDone(nemesis, kind),
    });
  }
  const shapes =
    shape === undefined
      ? nemesis.shapes.filter(({ isOnlyByName }) => isOnlyByName !== true)
      : named(nemesis, shape);
  if (shapes.length === 0) throw noShape(nemesis, shape);
  const fitting = shapes.filter((one) => one.nodesMin <= nodes);
  if (fitting.length === 0) {
    const nodesMin = Math.min(...shapes.map((one) => one.nodesMin));
    throw usage('GONG-E024', {
      what: `${word} makes no sense with ${nodes} node${nodes === 1 ? '' : 's'}`,
      why: `it needs ${nodesMin} at least`,
      fix: `pass --nodes ${nodesMin}, or leave ${word} out`,
    });
  }
  const possible = fitting.filter(({ sparesMin = 0 }) => sparesMin <= spares);
  if (possible.length > 0) return { word, nemesis, shapes: possible };
  const sparesMin = Math.min(...fitting.map((one) => one.sparesMin ?? 0));
  throw usage('GONG-E024', {
    what: `${word} cannot be done with ${spares} spare node${spares === 1 ? '' : 's'}`,
    why: `it adds nodes that are no members, and needs ${sparesMin} of them at least`,
    fix: `pass --spares ${sparesMin}, or leave ${word} out`,
  });
}

function named(nemesis: Nemesis, shape: string): readonly NemesisShape[] {
  const found = shape === '' ? undefined : shapeOf(nemesis, shape);
  return found === undefined ? [] : [found];
}

function noShape({ kind, shapes, ...nemesis }: Nemesis, shape: string | undefined): UserError {
  if (nemesis.shapeNamed !== undefined && shapes.length === 0) {
    return usage('GONG-E023', {
      what: `${kind} does not say what to run`,
      why: `the word after ${kind}: is yours to choose, and there is none`,
      fix: `name it, as in --nemesis ${kind}:./cut.sh`,
    });
  }
  const known = shapes.map((one) => one.shape);
  return usage('GONG-E023', {
    what: `${kind} has no shape ${JSON.stringify(shape ?? '')}`,
    why: `its shapes are ${known.join(', ')}`,
    fix: `name one of them, as in --nemesis ${kind}:${known[0]}`,
  });
}

function usage(code: string, parts: { what: string; why: string; fix: string }): UserError {
  return new UserError({ kind: 'usage', code, ...parts });
}
