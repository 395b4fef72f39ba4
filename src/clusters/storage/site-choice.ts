import {
  formatPoint,
  SITE_MOMENTS,
  type SiteFaultRequest,
  type SiteHit,
  type SiteUsage,
} from '../../contracts/storage.ts';
import type { Trap } from './protocol.ts';

/** A site is rare if the most frequent one occurs at least this many times as often. */
const RARITY_FACTOR = 10;
/** Rare sites are many, so some faults skip them. A random kill tests the others, but no error does. */
const FREQUENT_FIRST_PROBABILITY = { crash: 0.2, error: 0.6 };
/** This many errors hit the frequent sites first. A compaction often removes a torn write before a recovery reads it. */
const FIRST_FREQUENT_ERRORS = { shortWrite: 3, other: 1 };
const WAIT_MS = {
  rename: 5_000,
  rare: 1_500,
  untested: 300,
  any: 3_000,
  named: 10_000,
  recovery: 5_000,
};

/** A trap, and how long the fault waits for it before it tries the next one. */
export interface TrapStage {
  readonly trap: Trap;
  readonly waitMs: number;
  /** The points that count as untested again if this stage finds no untested one. */
  readonly exhausted: readonly string[];
}

const listPoints = (sites: readonly SiteUsage[]): readonly string[] =>
  sites.flatMap(({ site }) => SITE_MOMENTS.map((moment) => formatPoint({ site, moment })));

/**
 * Returns the sites of the files that a store neither syncs nor renames, although it syncs others.
 * They are often diagnostic logs, so the first fault of a run avoids them.
 */
function listSitesOfPlainLogs(sites: readonly SiteUsage[]): readonly SiteUsage[] {
  const fileOf = ({ site }: SiteUsage): string => site.replace(/^\S+ | after \S+$/g, '');
  const kept = new Set(sites.filter(({ site }) => /^(?:sync|rename)/.test(site)).map(fileOf));
  const syncs = sites.some(({ site, isOrdinary }) => isOrdinary && site.startsWith('sync'));
  return !syncs ? [] : sites.filter((one) => !kept.has(fileOf(one)));
}

/**
 * Chooses the points for the faults of one action. A trap names the points to skip, so a site that
 * has never occurred before counts as rare and untested.
 */
export class SiteChooser {
  readonly #tested = new Set<string>();
  /** The renames for which a crash of several nodes has waited. */
  readonly #awaitedRenames = new Set<string>();
  #hasHit = false;
  #errors = 0;

  listStages(request: SiteFaultRequest, sites: readonly SiteUsage[]): readonly TrapStage[] {
    const { action, point, random, isInRecovery = false } = request;
    for (const one of request.tested ?? []) this.#tested.add(one);
    const error = action === 'kill' || action === 'power' ? undefined : action;
    const moments = error === undefined ? random.shuffle(SITE_MOMENTS) : (['before'] as const);
    const avoided = this.#hasHit || isInRecovery ? [] : listPoints(listSitesOfPlainLogs(sites));
    const stage = (
      waitMs: number,
      skipped: readonly string[],
      exhausted: readonly string[] = [],
    ) => ({
      trap: { error, only: point, moments, skipped: [...avoided, ...skipped] },
      waitMs,
      exhausted,
    });
    if (point !== undefined) return [stage(WAIT_MS.named, [])];
    const tested = [...this.#tested];
    const fallback = { ...stage(WAIT_MS.any, []), trap: { error, moments, skipped: [] } };
    if (isInRecovery) {
      const ordinary = listPoints(sites.filter(({ isOrdinary }) => isOrdinary));
      const known = listPoints(sites.filter(({ isOrdinary }) => !isOrdinary));
      const isCovered = known.length > 0 && known.every((one) => this.#tested.has(one));
      const skipped = isCovered ? random.shuffle(known).slice(1) : tested;
      return [stage(WAIT_MS.recovery, [...ordinary, ...skipped]), fallback];
    }
    const countMax = Math.max(0, ...sites.map(({ count }) => count));
    const frequent = listPoints(sites.filter(({ count }) => count * RARITY_FACTOR > countMax));
    if (error !== undefined && this.#takeFrequentTurn(request)) {
      const others = listPoints(sites).filter((one) => !frequent.includes(one));
      return [stage(WAIT_MS.untested, others), stage(WAIT_MS.untested, tested), fallback];
    }
    const testedRare = tested.filter((one) => !frequent.includes(one));
    const rare = stage(WAIT_MS.rare, [...frequent, ...tested], testedRare);
    const untested = stage(WAIT_MS.untested, tested, frequent);
    const skipsRare =
      random.float() < FREQUENT_FIRST_PROBABILITY[error === undefined ? 'crash' : 'error'];
    const rename = this.#chooseRenameStage(request, sites);
    return [...rename, ...(skipsRare ? [] : [rare]), untested, fallback];
  }

  /** A run that continues the work of earlier runs has no such turns. */
  #takeFrequentTurn({ action, tested = [] }: SiteFaultRequest): boolean {
    if (tested.length > 0) this.#errors = Infinity;
    return (
      this.#errors++ < FIRST_FREQUENT_ERRORS[action === 'short-write' ? 'shortWrite' : 'other']
    );
  }

  /**
   * A rename commits a new file, and recovery must then reconcile the other files with it. Replicas
   * repair the mistake of a single node, so each rename also gets a crash of several nodes.
   */
  #chooseRenameStage(
    { action, nodes, random }: SiteFaultRequest,
    sites: readonly SiteUsage[],
  ): readonly TrapStage[] {
    const renames = sites.filter(
      ({ site }) => site.startsWith('rename ') && !this.#awaitedRenames.has(site),
    );
    if (action !== 'kill' || nodes.length < 2 || renames.length === 0) return [];
    const only = { site: random.pick(renames).site, moment: 'after' } as const;
    this.#awaitedRenames.add(only.site);
    return [{ trap: { only, moments: [], skipped: [] }, waitMs: WAIT_MS.rename, exhausted: [] }];
  }

  /** @param hit - undefined if the stage has timed out */
  recordStage({ exhausted }: TrapStage, hit: SiteHit | undefined): void {
    this.#hasHit ||= hit !== undefined;
    if (hit !== undefined) this.#tested.add(formatPoint(hit));
    else for (const one of exhausted) this.#tested.delete(one);
  }
}
