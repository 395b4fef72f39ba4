/** Decides from the log alone how the code of one run relates to that of another. */
import { getOrCreate } from '../../lib/get-or-create.ts';
import { type Commit, isSameCode, queryGit } from './commit.ts';
import type { LoggedAncestry, LoggedRun } from './log-line.ts';

/** `changed` is a descendant, local changes or a new program. `other` is older, or of another branch. */
export type CodeRelation = 'same' | 'changed' | 'other';

interface KnownCommit {
  /** The position among the commits of the log. */
  readonly order: number;
  readonly branches: Set<string>;
  committedS: number | undefined;
}

export class CodeHistory {
  readonly #commits = new Map<string, KnownCommit>();
  readonly #parents: ReadonlyMap<string, readonly string[]>;
  /** The line of a hunt's finding lacks the version, which the other lines of its night have. */
  readonly #versions = new Map<string, string>();

  /** @param runs - in the order of time */
  constructor(runs: readonly LoggedRun[], ancestry: readonly LoggedAncestry[]) {
    this.#parents = collectParents(ancestry);
    for (const { commit, program, night, scope } of runs) {
      if (commit !== undefined) this.#remember(commit);
      if (program?.version) this.#versions.set(`${night} ${scope}`, program.version);
    }
  }

  #remember({ id, branch, committedS }: Commit): void {
    const order = this.#commits.size;
    const known = getOrCreate(this.#commits, id, () => ({
      order,
      branches: new Set<string>(),
      committedS,
    }));
    known.committedS ??= committedS;
    if (branch !== undefined) known.branches.add(branch);
  }

  /** Returns a test for `tip` and its ancestors. It accepts a run outside a repository. */
  selectLineage(tip: Commit | undefined): (run: Pick<LoggedRun, 'commit'>) => boolean {
    if (tip === undefined) return () => true;
    this.#remember(tip);
    const recorded = this.#parents.has(tip.id) && new Set(walkAncestors(this.#parents, tip.id));
    return ({ commit }) =>
      commit === undefined ||
      commit.id === tip.id ||
      (recorded ? recorded.has(commit.id) : this.descendsFrom(tip.id, commit.id));
  }

  /** Without a record of git's answer, a later commit of the same branch counts as a descendant. */
  descendsFrom(id: string, ancestor: string): boolean {
    if (id === ancestor) return false;
    if (this.#parents.has(id))
      return walkAncestors(this.#parents, id).some((one) => one === ancestor);
    const [own, other] = [this.#commits.get(id), this.#commits.get(ancestor)];
    if (own === undefined || other === undefined) return false;
    // Older logs name no branch, and neither does a CI system that always detaches HEAD.
    if (other.branches.size > 0 && own.branches.isDisjointFrom(other.branches)) return false;
    // The commits of a rebase share their date, and older logs have no dates.
    return ((own.committedS ?? NaN) - (other.committedS ?? NaN) || own.order - other.order) > 0;
  }

  /** Returns how the code of `run` relates to that of `base`. */
  compare(run: LoggedRun, base: LoggedRun): CodeRelation {
    const [own, other] = [run.commit, base.commit];
    if (own !== undefined && other !== undefined) {
      if (own.id !== other.id) return this.descendsFrom(own.id, other.id) ? 'changed' : 'other';
      if (!isSameCode(own, other)) {
        if (own.hasChanges !== true) return 'other';
        if (other.hasChanges !== true || (own.changes && other.changes)) return 'changed';
      }
    }
    return this.#isOtherProgram(run, base) ? 'changed' : 'same';
  }

  /** Whether `run` tested a change of the code of `base`, and not the reverse. */
  isAfter(run: LoggedRun, base: LoggedRun): boolean {
    return this.compare(base, run) === 'other' && this.compare(run, base) === 'changed';
  }

  #isOtherProgram(run: LoggedRun, base: LoggedRun): boolean {
    const [own, other] = [run, base].map(
      ({ program, night, scope }) => program?.version ?? this.#versions.get(`${night} ${scope}`),
    );
    if (own !== undefined && other !== undefined) {
      if (own !== other) return true;
      // Two builds of one commit may differ in their bytes.
      if (run.commit !== undefined) return false;
    }
    if (run.build && base.build) return run.build.digest !== base.build.digest;
    return run.cell === base.cell && run.version !== base.version;
  }
}

function collectParents(ancestry: readonly LoggedAncestry[]): Map<string, string[]> {
  const parents = new Map<string, string[]>();
  for (const { commit, ancestors } of ancestry)
    parents.set(commit, [...(parents.get(commit) ?? []), ...ancestors]);
  return parents;
}

/** Yields the nearest ancestors first. */
function* walkAncestors(
  parents: ReadonlyMap<string, readonly string[]>,
  id: string,
): Generator<string> {
  const found = new Set(parents.get(id));
  for (const one of found) {
    yield one;
    for (const parent of parents.get(one) ?? []) found.add(parent);
  }
}

/**
 * Asks git which commits of the log are ancestors of `id`.
 *
 * @returns `LoggedAncestry.ancestors`; undefined if git cannot tell, or if the log lacks nothing
 */
export async function readNewAncestors(
  id: string,
  log: { readonly runs: readonly LoggedRun[]; readonly ancestry: readonly LoggedAncestry[] },
  directory = '.',
): Promise<readonly string[] | undefined> {
  const logged = new Set(log.runs.flatMap(({ commit }) => commit?.id ?? []));
  logged.delete(id);
  if (logged.size === 0) return undefined;
  if ((await queryGit(directory, 'rev-parse', '--is-shallow-repository')) !== 'false')
    return undefined;
  const all = await queryGit(directory, 'rev-list', '--topo-order', id, '--');
  if (all === undefined) return undefined;
  const parents = collectParents(log.ancestry);
  const implied = new Set(walkAncestors(parents, id));
  const added: string[] = [];
  for (const one of all.split('\n')) {
    if (!logged.has(one) || implied.has(one)) continue;
    added.push(one);
    for (const ancestor of walkAncestors(parents, one)) implied.add(ancestor);
  }
  return added.length === 0 && parents.has(id) ? undefined : added;
}
