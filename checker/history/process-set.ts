/** The number of ids per page, which takes 32 words. */
const IDS_PER_BITMAP_PAGE = 1024;

/**
 * A grow-only set of process ids, stored as a paged bitmap. Clients use consecutive ids, so a
 * million retired processes take a few hundred kilobytes. Distant ids cost a page each.
 */
export class ProcessSet {
  readonly #pages = new Map<number, Int32Array>();

  /** @param id - a safe integer, which may be negative */
  add(id: number): void {
    const page = Math.floor(id / IDS_PER_BITMAP_PAGE);
    let bits = this.#pages.get(page);
    if (bits === undefined)
      this.#pages.set(page, (bits = new Int32Array(IDS_PER_BITMAP_PAGE / 32)));
    const at = id - page * IDS_PER_BITMAP_PAGE;
    bits[at >>> 5] = (bits[at >>> 5] as number) | (1 << (at & 31));
  }

  has(id: number): boolean {
    const page = Math.floor(id / IDS_PER_BITMAP_PAGE);
    const bits = this.#pages.get(page);
    if (bits === undefined) return false;
    const at = id - page * IDS_PER_BITMAP_PAGE;
    return ((bits[at >>> 5] as number) & (1 << (at & 31))) !== 0;
  }
}
