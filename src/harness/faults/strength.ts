import type { Nemesis, PlannedFault, ResolvedFault } from '../../contracts/nemesis.ts';

/** The fields of a planned fault that replace parameters which its shape draws. */
export type FaultStrength = Pick<PlannedFault, 'delayNs' | 'probability'>;

export function applyStrength(
  nemesis: Nemesis,
  fault: ResolvedFault,
  { delayNs, probability }: FaultStrength,
): ResolvedFault {
  const delayed = (delayNs !== undefined && nemesis.withDelay?.(fault, delayNs)) || fault;
  return (probability !== undefined && nemesis.withProbability?.(delayed, probability)) || delayed;
}
