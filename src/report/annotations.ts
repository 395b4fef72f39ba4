import type { CheckResult } from './check-result.ts';
import { listCheckResults } from './check-results.ts';
import { truncate } from './markdown.ts';
import type { RunResults } from './record.ts';

/** GitHub shows at most ten annotations per level and step. */
const ANNOTATIONS_PER_LEVEL_MAX = 10;
const MESSAGE_LENGTH_MAX = 2_000;

type AnnotationLevel = 'error' | 'warning';

export interface Annotation {
  readonly level: AnnotationLevel;
  readonly title: string;
  readonly message: string;
}

export interface CommandEnding {
  readonly isPassed: boolean;
  /** The reasons for the exit code. They are shown unless a check of the run explains it. */
  readonly annotations: readonly Annotation[];
}

/** Returns the workflow commands, one per line, that GitHub turns into annotations. */
export function githubAnnotations(
  facts: RunResults | undefined,
  ending?: CommandEnding,
): readonly string[] {
  const own = facts === undefined ? [] : listRunAnnotations(facts);
  const isExplained = ending?.isPassed === false && own.some(({ level }) => level === 'error');
  const all: readonly Annotation[] =
    ending === undefined || isExplained
      ? own
      : [...ending.annotations, ...own.map((one) => ({ ...one, level: 'warning' }) as const)];
  return (['error', 'warning'] as const).flatMap((level) => {
    const ofLevel = all.filter((annotation) => annotation.level === level);
    if (ofLevel.length <= ANNOTATIONS_PER_LEVEL_MAX) return ofLevel.map(formatWorkflowCommand);
    const shown = ofLevel.slice(0, ANNOTATIONS_PER_LEVEL_MAX - 1);
    const message = `… and ${ofLevel.length - shown.length} more annotations; see the job summary`;
    return [...shown, { level, title: 'Gong', message }].map(formatWorkflowCommand);
  });
}

function listRunAnnotations(facts: RunResults): readonly Annotation[] {
  const named = facts.workloads?.flatMap((one) =>
    listCheckResults(one).map((result) => ({
      ...result,
      title: result.title && `${one.name}: ${result.title}`,
    })),
  );
  const results = (named ?? listCheckResults(facts)).toSorted((a, b) => rankOf(a) - rankOf(b));
  return results.flatMap((result): readonly Annotation[] => {
    const { status, title, sentence, details = [sentence], message = details.join('\n') } = result;
    const level = status === 'failed' || status === 'undecided' ? 'error' : 'warning';
    return title === undefined ? [] : [{ level, title, message }];
  });
}

/** Violations and errors must fit the limit. Another failure often explains an undecided history. */
function rankOf({ suite, type }: CheckResult): number {
  if (type === 'unknown') return 2;
  return suite === 'history' || suite === 'run' ? 0 : 1;
}

/** Formats `::error title=…::…` with the escaping that the runner expects. */
function formatWorkflowCommand({ level, title, message }: Annotation): string {
  return `::${level} title=${escapeCommandProperty(truncate(title))}::${escapeCommandMessage(truncate(message, MESSAGE_LENGTH_MAX))}\n`;
}

function escapeCommandMessage(text: string): string {
  return text.toWellFormed().replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A');
}

function escapeCommandProperty(text: string): string {
  return escapeCommandMessage(text).replaceAll(':', '%3A').replaceAll(',', '%2C');
}
