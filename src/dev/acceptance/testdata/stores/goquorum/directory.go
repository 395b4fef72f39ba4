package main

import (
	"io"
	"os"
	"path/filepath"
)

// directory holds a node's files. Tests replace it to inject crashes and I/O errors.
type directory interface {
	// List returns the names in ascending order.
	List() ([]string, error)
	Read(name string) ([]byte, error)
	// Create truncates a file that exists.
	Create(name string) (file, error)
	Rename(from, to string) error
	Remove(name string) error
	Sync() error
}

type file interface {
	io.WriteCloser
	Sync() error
}

type osDirectory string

func (d osDirectory) path(name string) string          { return filepath.Join(string(d), name) }
func (d osDirectory) Read(name string) ([]byte, error) { return os.ReadFile(d.path(name)) }
func (d osDirectory) Create(name string) (file, error) { return os.Create(d.path(name)) }
func (d osDirectory) Rename(from, to string) error     { return os.Rename(d.path(from), d.path(to)) }
func (d osDirectory) Remove(name string) error         { return os.Remove(d.path(name)) }

func (d osDirectory) List() (names []string, err error) {
	entries, err := os.ReadDir(string(d))
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names, err
}

func (d osDirectory) Sync() error {
	handle, err := os.Open(string(d))
	if err != nil {
		return err
	}
	defer handle.Close()
	return handle.Sync()
}
