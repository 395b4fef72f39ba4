import type { NonLinearizableKeyReport } from '../../results/verdict.ts';

const LISTED_LINES_MAX = 6;

/** Lists the lines of the history that a proof by counting refers to. */
export function describeShortageLines({
  writeShortage,
}: NonLinearizableKeyReport): readonly string[] {
  if (writeShortage === undefined) return [];
  const observations = writeShortage.observations.map(({ separatorLine, observerLine }) =>
    separatorLine === null ? observerLine : `${observerLine} (after ${separatorLine})`,
  );
  return [
    `lines of the observations: ${formatList(observations)}`,
    `lines of the possible writes: ${formatList(writeShortage.writeLines)}`,
  ];
}

function formatList(items: readonly (string | number)[]): string {
  const hidden = items.length - LISTED_LINES_MAX;
  const shown = items.slice(0, LISTED_LINES_MAX).join(', ') || 'none';
  return hidden > 0 ? `${shown}, and ${hidden} more in JSON` : shown;
}
