package main

import "errors"

// memoryDirectory loses unsynced contents and names in a power failure.
type memoryDirectory struct {
	files, synced map[string]*memoryFile
	// fails, if set, decides whether an operation fails. A failed write stores half of its bytes.
	fails func(operation string) bool
}

type memoryFile struct {
	dir         *memoryDirectory
	name        string
	content     []byte
	syncedBytes int
}

func (d *memoryDirectory) attempt(operation string, effect func()) error {
	if d.fails != nil && d.fails(operation) {
		return errors.New(operation + ": injected error")
	}
	effect()
	return nil
}

// losePower keeps a share of each file's unsynced bytes.
func (d *memoryDirectory) losePower(keptShare float64, keepsNames bool) {
	if keepsNames {
		d.synced = d.files
	}
	d.files = clone(d.synced)
	for _, f := range d.files {
		f.syncedBytes += int(keptShare * float64(len(f.content)-f.syncedBytes))
		f.content = f.content[:f.syncedBytes]
	}
}

func (d *memoryDirectory) List() ([]string, error)          { return sortedKeys(d.files), nil }
func (d *memoryDirectory) Read(name string) ([]byte, error) { return d.files[name].content, nil }

func (d *memoryDirectory) Create(name string) (file, error) {
	f := &memoryFile{dir: d, name: name}
	return f, d.attempt("create "+name, func() { d.files[name] = f })
}

func (d *memoryDirectory) Rename(from, to string) error {
	return d.attempt("rename "+from, func() {
		d.files[to] = d.files[from]
		delete(d.files, from)
	})
}

func (d *memoryDirectory) Remove(name string) error {
	return d.attempt("remove "+name, func() { delete(d.files, name) })
}

func (d *memoryDirectory) Sync() error {
	return d.attempt("sync .", func() { d.synced = clone(d.files) })
}

func (f *memoryFile) Write(content []byte) (int, error) {
	written := len(content) / 2
	err := f.dir.attempt("write "+f.name, func() { written = len(content) })
	f.content = append(f.content, content[:written]...)
	return written, err
}

func (f *memoryFile) Sync() error {
	return f.dir.attempt("sync "+f.name, func() { f.syncedBytes = len(f.content) })
}

func (f *memoryFile) Close() error { return nil }
