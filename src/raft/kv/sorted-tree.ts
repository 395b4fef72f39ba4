import { assert, defined } from '../../lib/assert.ts';

/** The most rows per leaf or children per branch, which bounds the copying per tree level. */
const FANOUT_MAX = 64;
/** Small siblings are merged only up to this size, so that they are not split again soon. */
const MERGED_NODE_SIZE_MAX = 48;
const NODE_UNDERFLOW_SIZE = 16;

/** Identifies the tree version that may modify a node in place. Freezing replaces the owner. */
type CopyOnWriteOwner = object;

interface Leaf<V> {
  readonly isLeaf: true;
  readonly owner: CopyOnWriteOwner;
  readonly keys: string[];
  readonly values: V[];
}

interface Branch<V> {
  readonly isLeaf: false;
  readonly owner: CopyOnWriteOwner;
  /** `keys[i]` is a lower bound of the keys in `children[i]`. `keys[0]` is unused. */
  readonly keys: string[];
  readonly children: Node<V>[];
}

type Node<V> = Leaf<V> | Branch<V>;

/**
 * A sorted map with string keys (in UTF-16 code unit order) that can be frozen in constant time. It
 * is a B+ tree with path copying: the live tree copies a shared node before changing it.
 *
 * Iteration order depends only on the keys, so all replicas iterate alike.
 */
export class SortedTree<V> {
  #owner: CopyOnWriteOwner = {};
  #root: Node<V> = { isLeaf: true, owner: this.#owner, keys: [], values: [] };
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: string): V | undefined {
    let node = this.#root;
    while (!node.isLeaf) node = childAt(node, findChildIndex(node, key));
    const at = lowerBound(node.keys, key);
    return node.keys[at] === key ? node.values[at] : undefined;
  }

  set(key: string, value: V): void {
    const root = this.#ensureWritableNode(this.#root);
    this.#root = root;
    const split = this.#insertIntoSubtree(root, key, value);
    if (split === undefined) return;
    const keys = ['', defined(split.keys[0], 'a split node must not be empty')];
    this.#root = { isLeaf: false, owner: this.#owner, keys, children: [root, split] };
  }

  /** Returns whether the key was present. */
  delete(key: string): boolean {
    // Deleting an absent key must not copy any node.
    if (this.get(key) === undefined) return false;
    let root = this.#ensureWritableNode(this.#root);
    this.#removeFromSubtree(root, key);
    while (!root.isLeaf && root.children.length === 1)
      root = this.#ensureWritableNode(childAt(root, 0));
    this.#root = root;
    this.#size -= 1;
    return true;
  }

  /** Iterates from the first key at or after `from`. Changing the tree invalidates the cursor. */
  cursor(from: string = ''): Cursor<V> {
    return new Cursor(this.#root, from);
  }

  /** Returns a cursor over the current rows that later changes do not affect. */
  createSnapshotCursor(): Cursor<V> {
    this.#owner = {};
    return new Cursor(this.#root, '');
  }

  #ensureWritableNode<N extends Node<V>>(node: N): N;
  #ensureWritableNode(node: Node<V>): Node<V> {
    if (node.owner === this.#owner) return node;
    const [owner, keys] = [this.#owner, node.keys.slice()];
    return node.isLeaf
      ? { isLeaf: true, owner, keys, values: node.values.slice() }
      : { isLeaf: false, owner, keys, children: node.children.slice() };
  }

  #ensureWritableChild(branch: Branch<V>, at: number): Node<V> {
    const child = this.#ensureWritableNode(childAt(branch, at));
    branch.children[at] = child;
    return child;
  }

  /** Returns the upper half of the node if it had to be split. */
  #insertIntoSubtree(node: Node<V>, key: string, value: V): Node<V> | undefined {
    if (node.isLeaf) {
      const at = lowerBound(node.keys, key);
      if (node.keys[at] === key) {
        node.values[at] = value;
        return undefined;
      }
      this.#size += 1;
      insertIntoArray(node.keys, at, key);
      insertIntoArray(node.values, at, value);
    } else {
      const at = findChildIndex(node, key);
      const split = this.#insertIntoSubtree(this.#ensureWritableChild(node, at), key, value);
      if (split === undefined) return undefined;
      insertIntoArray(node.keys, at + 1, defined(split.keys[0], 'a split node must not be empty'));
      insertIntoArray(node.children, at + 1, split);
    }
    return node.keys.length > FANOUT_MAX ? this.#splitNode(node, key) : undefined;
  }

  #splitNode(node: Node<V>, key: string): Node<V> {
    const { length } = node.keys;
    // Sequential inserts split at the end, which leaves full nodes behind.
    const isLast = node.isLeaf && node.keys[length - 1] === key;
    const at = isLast ? length - 1 : length >>> 1;
    const [owner, keys] = [this.#owner, node.keys.splice(at)];
    return node.isLeaf
      ? { isLeaf: true, owner, keys, values: node.values.splice(at) }
      : { isLeaf: false, owner, keys, children: node.children.splice(at) };
  }

  #removeFromSubtree(node: Node<V>, key: string): void {
    if (node.isLeaf) {
      const at = lowerBound(node.keys, key);
      node.keys.splice(at, 1);
      node.values.splice(at, 1);
      return;
    }
    const at = findChildIndex(node, key);
    const child = this.#ensureWritableChild(node, at);
    this.#removeFromSubtree(child, key);
    if (child.keys.length >= NODE_UNDERFLOW_SIZE) return;
    if (child.keys.length === 0) {
      node.keys.splice(at, 1);
      node.children.splice(at, 1);
    } else if (at > 0) this.#mergeWithRightSibling(node, at - 1);
    else if (node.children.length > 1) this.#mergeWithRightSibling(node, at);
  }

  /** Merges the child with its right sibling if the result is small enough. */
  #mergeWithRightSibling(branch: Branch<V>, at: number): void {
    const right = childAt(branch, at + 1);
    if (childAt(branch, at).keys.length + right.keys.length > MERGED_NODE_SIZE_MAX) return;
    const left = this.#ensureWritableChild(branch, at);
    if (left.isLeaf && right.isLeaf) {
      left.keys.push(...right.keys);
      left.values.push(...right.values);
    } else {
      assert(
        !left.isLeaf && !right.isLeaf,
        'sibling nodes must both be leaves or both be branches',
      );
      // The first key of a branch is unused, so the separator comes from the parent.
      left.keys.push(branch.keys[at + 1] ?? '', ...right.keys.slice(1));
      left.children.push(...right.children);
    }
    branch.keys.splice(at + 1, 1);
    branch.children.splice(at + 1, 1);
  }
}

/** Iterates over rows in key order: call `next`, then read `key` and `value`. */
export class Cursor<V> {
  key = '';
  #value: V | undefined;
  #leaf: Leaf<V>;
  #at: number;
  /** The path from the root, with the current child index of each branch. */
  readonly #path: { readonly branch: Branch<V>; at: number }[] = [];

  constructor(root: Node<V>, from: string) {
    let node = root;
    while (!node.isLeaf) {
      const at = findChildIndex(node, from);
      this.#path.push({ branch: node, at });
      node = childAt(node, at);
    }
    this.#leaf = node;
    this.#at = lowerBound(node.keys, from) - 1;
  }

  get value(): V {
    return defined(this.#value, 'the cursor must be on a row before its value is read');
  }

  /** Returns false after the last row. */
  next(): boolean {
    this.#at += 1;
    if (this.#at >= this.#leaf.keys.length && !this.#nextLeaf()) return false;
    this.key = this.#leaf.keys[this.#at] ?? '';
    this.#value = this.#leaf.values[this.#at];
    return true;
  }

  /** Relies on the invariant that only a root leaf can be empty. */
  #nextLeaf(): boolean {
    let level = this.#path.length - 1;
    for (; level >= 0; level--) {
      const { branch, at } = defined(
        this.#path[level],
        'the level must be on the path of the cursor',
      );
      if (at + 1 < branch.children.length) break;
    }
    const turn = this.#path[level];
    if (turn === undefined) {
      this.#at = this.#leaf.keys.length;
      return false;
    }
    turn.at += 1;
    let node = childAt(turn.branch, turn.at);
    this.#path.length = level + 1;
    while (!node.isLeaf) {
      this.#path.push({ branch: node, at: 0 });
      node = childAt(node, 0);
    }
    this.#leaf = node;
    this.#at = 0;
    return true;
  }
}

function childAt<V>(branch: Branch<V>, at: number): Node<V> {
  return defined(branch.children[at], 'the child index must be within the branch');
}

/** Returns the index of the child whose range contains the key. */
function findChildIndex({ keys }: Branch<unknown>, key: string): number {
  let low = 1;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] ?? '') <= key) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

/** Returns the index of the first key that is at least `key`. */
function lowerBound(keys: readonly string[], key: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] ?? '') < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

function insertIntoArray<T>(array: T[], at: number, item: T): void {
  if (at === array.length) array.push(item);
  else array.splice(at, 0, item);
}
