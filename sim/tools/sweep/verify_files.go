package sweep

import (
	"os"
	"path/filepath"
	"strings"
)

// FailuresSuffix ends the name of a folder with saved failures.
const FailuresSuffix = ".failures"

// FailuresFolder returns the folder with the saved failures: cluster.failures for cluster.yaml.
func (r *Registry) FailuresFolder() string {
	if r.KnownFor == "" {
		return "sim" + FailuresSuffix
	}
	return strings.TrimSuffix(r.KnownFor, filepath.Ext(r.KnownFor)) + FailuresSuffix
}

// SavedFiles returns the path if it is a file, and otherwise the JSON files in and below it that are not hidden.
// It follows symbolic links.
func SavedFiles(path string) (files []string, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return []string{path}, nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		below, err := SavedFiles(filepath.Join(path, e.Name()))
		if err != nil {
			return nil, err
		}
		for _, file := range below {
			if strings.EqualFold(filepath.Ext(file), ".json") {
				files = append(files, file)
			}
		}
	}
	return files, nil
}
