import { describePlantedBug } from '../results/planted-bug.ts';
import { formatProgram, type TestedProgram } from '../results/program.ts';

/** What a result has tested. A manifest, a hunt and a benchmark all have these fields. */
export interface SubjectFacts {
  readonly target: string;
  /** Comparisons and sweeps store the text of `formatProgram`. Older results have no program. */
  readonly program?: TestedProgram | string | null | undefined;
  readonly plantedBug?: string | null | undefined;
  /** The round-trip times between the nodes, in words. */
  readonly rtt?: string | undefined;
  readonly seed?: string | undefined;
}

export interface SubjectText {
  /** The warning of a planted bug, which a page shows before any other fact. */
  readonly warning: string | undefined;
  /** For example `tested etcd 3.4.23, round trips 40 ms between all nodes, seed 7`. */
  readonly line: string;
}

/** Returns the facts that every page and summary states, without escaping. */
export function describeSubject(facts: SubjectFacts): SubjectText {
  const { target, program, plantedBug, rtt, seed } = facts;
  const parts = [
    `tested ${typeof program === 'string' ? program : formatProgram({ target, program })}`,
    ...(rtt === undefined ? [] : [describeRoundTrips(rtt)]),
    ...(seed === undefined ? [] : [`seed ${seed}`]),
  ];
  return {
    warning: typeof plantedBug === 'string' ? describePlantedBug(plantedBug) : undefined,
    line: parts.join(', '),
  };
}

/** Returns the warning, if there is one, and the line. */
export function listSubjectLines(facts: SubjectFacts): readonly string[] {
  const { warning, line } = describeSubject(facts);
  return warning === undefined ? [line] : [warning, line];
}

export function describeRoundTrips(rtt: string): string {
  return `round trips ${rtt}`;
}
