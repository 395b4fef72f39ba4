/** A directory of files. Creation is exclusive, and a rename replaces its target atomically. */
export const model = {
  name: 'own-directory',
  functions: ['create', 'unlink', 'rename', 'stat', 'readdir'],
  initial: {},
  step(files, { f, input }) {
    if (f === 'readdir') return [{ state: files, output: Object.keys(files).toSorted() }];
    const { [input.name]: inode, ...rest } = files;
    if (f === 'create')
      return inode === undefined
        ? [{ state: { ...files, [input.name]: input.inode }, output: 'OK' }]
        : [{ state: files, output: 'EEXIST' }];
    if (inode === undefined) return [{ state: files, output: 'ENOENT' }];
    if (f === 'stat') return [{ state: files, output: inode }];
    return [{ state: f === 'rename' ? { ...rest, [input.target]: inode } : rest, output: 'OK' }];
  },
  isReadOnly: ({ f }) => f === 'stat' || f === 'readdir',
};

export const sample = { ops: 2500 };

export function simulate({ keys = 8, random, below }) {
  const files = new Map();
  let n = 0;
  return {
    next() {
      const [choice, name] = [random(), `file${below(keys)}`];
      if (choice < 0.3) return { f: 'create', value: { name, inode: ++n } };
      if (choice < 0.45) return { f: 'unlink', value: { name } };
      if (choice < 0.6) return { f: 'rename', value: { name, target: `file${below(keys)}` } };
      return choice < 0.9 ? { f: 'stat', value: { name } } : { f: 'readdir' };
    },
    apply({ f, value }) {
      if (f === 'readdir') return [...files.keys()].toSorted((a, b) => (a < b ? -1 : 1));
      const inode = files.get(value.name);
      if (f === 'create') {
        if (inode !== undefined) return 'EEXIST';
        files.set(value.name, value.inode);
        return 'OK';
      }
      if (inode === undefined) return 'ENOENT';
      if (f === 'stat') return inode;
      files.delete(value.name);
      if (f === 'rename') files.set(value.target, inode);
      return 'OK';
    },
    spoil: ({ f }) => (f === 'stat' ? -1 : undefined),
  };
}
