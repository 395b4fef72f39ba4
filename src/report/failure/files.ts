import { rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { type HistoryEvent, writeJsonlLine } from '../../../checker/linearizability.ts';
import { streamHistoryEvents } from '../../analysis/histories/events.ts';
import { type HistoryReadSettings } from '../../analysis/histories/read.ts';
import { STDIN_PATH } from '../../analysis/histories/source.ts';
import { renderExplanationFiles, type FailureWithHistoryFiles } from './document.ts';
import { UserError } from '../../lib/user-error.ts';
import { LineWriter } from '../../results/line-writer.ts';
import { makeDirectory } from '../../results/make-directories.ts';
import type { RunPaths } from '../../results/paths.ts';
import { writeAtomically } from '../../results/atomic-file.ts';
import { serializeXmlDocument } from '../xml.ts';
import { renderMessageDiagram } from './message-diagram.ts';
import { CounterexampleHistory } from './minimal-history.ts';
import { type JudgeVerdict, failuresInOrder } from '../../results/verdict.ts';
import { viewVerdict } from '../verdicts/index.ts';

export interface ExplanationFileOptions {
  readonly directory: string;
  readonly stem: string;
  readonly reading?: HistoryReadSettings | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** The maximum number of keys that are explained and whose histories are written. */
const EXPLAINED_KEYS_MAX = 5;
/**
 * How much of a file is read again for the original events of its counterexamples. Later
 * counterexamples are written from the verdict, so that the time does not grow with the file.
 */
const HISTORY_CHUNKS_REREAD_MAX = 2;

/**
 * Writes `failure/`: the explanation with its images, and for each failed key the minimal
 * counterexample and the key's history with all faults. `gong check` can check both files. The
 * history is streamed once. An isolation violation gets only the explanation.
 *
 * @param signal - if aborted, the histories of the keys are omitted
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function writeFailureDirectory(
  paths: RunPaths,
  verdict: JudgeVerdict,
  signal?: AbortSignal,
): Promise<void> {
  await makeDirectory(paths.failureDir);
  const diagram = await renderMessageDiagram(paths, verdict);
  if (diagram !== undefined)
    await writeAtomically(
      path.join(paths.failureDir, 'messages.svg'),
      serializeXmlDocument(diagram),
    );
  const appendix =
    diagram === undefined
      ? ''
      : '\n## Messages\n\n![The messages around the violation](messages.svg)\n';
  const whole = viewVerdict(verdict).formatEvidence();
  if (whole !== undefined)
    return writeAtomically(path.join(paths.failureDir, 'explain.md'), whole + appendix);
  const failures = failuresInOrder(verdict).slice(0, EXPLAINED_KEYS_MAX);
  const names = assignKeyFileNames(failures.map(({ key }) => key));
  const minimal = failures.map((failure) => new CounterexampleHistory(failure.counterexample));
  const files = (await writeKeyHistories(paths, names, minimal, signal)) ? names : undefined;
  const output = { directory: paths.failureDir, stem: 'explain', appendix };
  await writeExplanation(output, verdict, minimal, files);
}

/**
 * Writes the explanation, images and counterexamples for a history file outside a run directory.
 *
 * @param stem - the prefix of the file names
 * @returns the path of the explanation
 * @throws UserError (`infrastructure`, GONG-E041)
 */
export async function writeHistoryExplanation(
  history: string,
  verdict: JudgeVerdict,
  { directory, stem, reading, signal }: ExplanationFileOptions,
): Promise<string> {
  await makeDirectory(directory);
  const file = path.join(directory, `${stem}.md`);
  const whole = viewVerdict(verdict).formatEvidence();
  if (whole !== undefined) {
    await writeAtomically(file, whole);
    return file;
  }
  const failures = failuresInOrder(verdict).slice(0, EXPLAINED_KEYS_MAX);
  const minimal = failures.map((failure) => new CounterexampleHistory(failure.counterexample));
  // A pipe cannot be read again, and the ids of a rearranged history are not positions in the file.
  if (history !== STDIN_PATH && verdict.isRearranged !== true) {
    let chunks = 0;
    for await (const events of readEventChunks(history, reading)) {
      for (const event of events) for (const each of minimal) each.recordOriginalEvent(event);
      if (signal?.aborted === true) break;
      if (++chunks === HISTORY_CHUNKS_REREAD_MAX || minimal.every((each) => each.hasAllOriginals))
        break;
    }
  }
  await writeExplanation({ directory, stem }, verdict, minimal);
  return file;
}

/** @param files - the file name of each key's full history, if those were written */
async function writeExplanation(
  { directory, stem, appendix = '' }: ExplanationFileOptions & { readonly appendix?: string },
  verdict: JudgeVerdict,
  minimal: readonly CounterexampleHistory[],
  files?: ReadonlyMap<string | null, string>,
): Promise<void> {
  const failures = failuresInOrder(verdict).slice(0, EXPLAINED_KEYS_MAX);
  const explained: FailureWithHistoryFiles[] = [];
  for (const [i, failure] of failures.entries()) {
    const lines = minimal[i]?.toJsonlLines() ?? [];
    const histories: { what: string; file: string }[] = [];
    const file = `${stem}-${i + 1}.jsonl`;
    if (lines.length > 0) {
      await writeAtomically(path.join(directory, file), lines.join(''));
      histories.push({ what: 'the counterexample', file });
    }
    const whole = files?.get(failure.key);
    if (whole !== undefined) histories.push({ what: 'the full history of this key', file: whole });
    explained.push({ failure, histories });
  }
  const plantedBug = minimal[0]?.plantedBug;
  const documents = renderExplanationFiles({ verdict, failures: explained, plantedBug, stem });
  for (const { name, text } of documents)
    await writeAtomically(
      path.join(directory, name),
      name.endsWith('.md') ? text + appendix : text,
    );
}

/** Writes each key's history atomically and feeds the counterexamples; false if interrupted. */
async function writeKeyHistories(
  { history, failureDir }: RunPaths,
  files: ReadonlyMap<string | null, string>,
  minimal: readonly CounterexampleHistory[],
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const extracts = new Map(
    [...files].map(([key, name]) => [key, new KeyHistoryWriter(path.join(failureDir, name))]),
  );
  try {
    for await (const events of readEventChunks(history)) {
      signal?.throwIfAborted();
      for (const event of events) {
        for (const each of minimal) each.recordOriginalEvent(event);
        if (event.process === 'nemesis')
          for (const extract of extracts.values()) extract.append(event);
        else extracts.get(event.key ?? null)?.append(event);
      }
    }
    for (const extract of extracts.values()) await extract.closeAndRename();
  } catch (error) {
    for (const extract of extracts.values()) await extract.closeAndDelete();
    if (signal?.aborted === true) return false;
    throw error;
  }
  return true;
}

/** Yields the events up to the first malformed line, which the check never reached. */
async function* readEventChunks(
  history: string,
  reading?: HistoryReadSettings,
): AsyncGenerator<readonly HistoryEvent[]> {
  try {
    yield* streamHistoryEvents(history, reading);
  } catch (error) {
    const isMalformed = error instanceof UserError && /E10[23]$/.test(error.code);
    if (!isMalformed) throw error;
  }
}

class KeyHistoryWriter {
  readonly #path: string;
  readonly #writer: LineWriter;
  #index = 0;

  constructor(target: string) {
    this.#path = target;
    this.#writer = new LineWriter(`${target}.${process.pid}.tmp`);
  }

  append(event: HistoryEvent): void {
    this.#writer.append(writeJsonlLine({ ...event, index: this.#index++ }).trimEnd());
  }

  async closeAndRename(): Promise<void> {
    this.#writer.close();
    await rename(this.#writer.path, this.#path);
  }

  async closeAndDelete(): Promise<void> {
    try {
      this.#writer.close();
    } catch {
      // The original write error is already being reported.
    }
    await rm(this.#writer.path, { force: true });
  }
}

function assignKeyFileNames(keys: readonly (string | null)[]): ReadonlyMap<string | null, string> {
  const names = new Map<string | null, string>();
  const taken = new Set<string>();
  for (const key of keys) {
    const base = key === null ? 'history' : key.replaceAll(/[^A-Za-z0-9._-]/g, '_').slice(0, 60);
    let name = `${base}.jsonl`;
    for (let next = 2; taken.has(name); next++) name = `${base}-${next}.jsonl`;
    taken.add(name);
    names.set(key, name);
  }
  return names;
}
