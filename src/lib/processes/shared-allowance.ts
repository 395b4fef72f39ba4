/** Lets the processes of one command, such as the trials of a hunt, draw on one allowance. */
import { appendFileSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const DIRECTORY_ENV_VAR = 'GONG_ALLOWANCE_DIR';
/** A process takes whole portions, and the rest of its last one is lost when it exits. */
const PORTIONS_MAX = 10_000;

/**
 * Makes this process and its descendants share their allowances, unless an ancestor has done so. The
 * directory is created only if an allowance is used.
 */
export function shareAllowances(): Disposable | undefined {
  if (process.env[DIRECTORY_ENV_VAR] !== undefined) return undefined;
  const directory = join(tmpdir(), `gong-allowance-${crypto.randomUUID()}`);
  const end = (): void => {
    delete process.env[DIRECTORY_ENV_VAR];
    process.off('exit', end);
    rmSync(directory, { recursive: true, force: true });
  };
  process.env[DIRECTORY_ENV_VAR] = directory;
  process.on('exit', end);
  return { [Symbol.dispose]: end };
}

/**
 * An amount that processes use up together. Those with the same name and total share it.
 *
 * A file has one byte for each portion that was claimed. Appends are atomic, and a claim is granted
 * only if the file is within the total afterwards, so no lock is needed and no process can block another.
 */
export class SharedAllowance {
  readonly #directory = process.env[DIRECTORY_ENV_VAR];
  readonly #name: string;
  readonly #total: number;
  readonly #portion: number;
  #claimedPortions = 0;
  /** The part of the granted portions that this process has not used. */
  #balance = 0;

  /** @param total - may be Infinity */
  constructor(name: string, total: number) {
    this.#name = `${name}-${total}`;
    this.#total = total;
    this.#portion = Math.ceil(total / PORTIONS_MAX);
    if (total === Infinity) this.#balance = Infinity;
  }

  /** The amount that was unclaimed at the last claim or `refresh`. It is negative after a refusal. */
  get left(): number {
    return this.#claimedPortions === 0
      ? this.#total
      : this.#total - this.#claimedPortions * this.#portion;
  }

  /** Returns false if the amount is not available. No further portion is granted then. */
  take(amount: number): boolean {
    if (amount > this.#balance) {
      if (this.left < 0) return false;
      const portions = Math.ceil((amount - this.#balance) / this.#portion);
      this.#claim(Math.min(portions, PORTIONS_MAX + 1));
      if (this.left < 0) return false;
      this.#balance += portions * this.#portion;
    }
    this.#balance -= amount;
    return true;
  }

  /** Returns an amount that this process has taken, but not used. */
  refund(amount: number): void {
    this.#balance += amount;
  }

  /** Reads the claims of the other processes. */
  refresh(): void {
    if (this.#directory === undefined) return;
    const file = join(this.#directory, this.#name);
    this.#claimedPortions = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
  }

  #claim(portions: number): void {
    if (this.#directory === undefined) return void (this.#claimedPortions += portions);
    if (this.#claimedPortions === 0) mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
    appendFileSync(join(this.#directory, this.#name), Buffer.alloc(portions));
    this.refresh();
  }
}
