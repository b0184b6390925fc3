package compose

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// contents has the values of the keys mount and files, as YAML, by their paths on the machine.
type contents struct{ mounts, files map[string]string }

// mounts carries over the volumes, configs and secrets.
func (g *group) mounts() {
	c := contents{mounts: map[string]string{}, files: map[string]string{}}
	for _, v := range g.Volumes {
		g.volume(c, v)
	}
	for _, use := range g.Configs {
		g.fileObject(c, "/", types.FileReferenceConfig(use), types.FileObjectConfig(g.file.project.Configs[use.Source]))
	}
	for _, use := range g.Secrets {
		g.fileObject(c, "/run/secrets", types.FileReferenceConfig(use), types.FileObjectConfig(g.file.project.Secrets[use.Source]))
	}
	if folder := path.Clean(g.WorkingDir); path.IsAbs(folder) && folder != "/" && c.mounts[folder] == "" {
		c.files[folder+"/"] = "" // Docker makes it if the image lacks it
	}
	var mounts, files []string
	for _, at := range slices.Sorted(maps.Keys(c.mounts)) { // a folder comes before what is mounted in it
		mounts = append(mounts, g.target(at)+": "+c.mounts[at])
	}
	for _, at := range slices.Sorted(maps.Keys(c.files)) {
		files = append(files, strings.TrimSpace(g.target(at)+": "+c.files[at]))
	}
	g.setBlock("mount", mounts)
	g.setBlock("files", files)
}

func (g *group) volume(c contents, v types.ServiceVolumeConfig) {
	at := path.Join("/", v.Target)
	switch v.Type {
	case types.VolumeTypeBind:
		if shared := g.sharedPath(v); shared != "" {
			g.warn("What a machine writes to %s is not shared, because each has a disk of its own.", relative(g.file.folder, shared))
		}
		if _, err := os.Stat(v.Source); !errors.Is(err, fs.ErrNotExist) || isOfSystem(v.Source) {
			g.mount(c, at, v.Source)
			return
		}
		g.note("%s is an empty folder, because %s does not exist.", at, relative(g.file.folder, v.Source))
	case types.VolumeTypeVolume:
		if v.Source != "" && g.sharesVolume(v.Source) {
			g.warn("The volume %s is not shared, because each machine has a disk of its own.", v.Source)
		} else if slices.ContainsFunc(g.Volumes, func(outer types.ServiceVolumeConfig) bool {
			return outer.Type == types.VolumeTypeBind && strings.HasPrefix(at, path.Join("/", outer.Target)+"/")
		}) {
			g.note("%s is inside a mount, so it has the files of that, and not those of the image.", at)
		} else if g.file.project.Volumes[v.Source].External {
			g.file.add(ordinary, g.Name, "The data of external volumes is left out", g.file.hide(v.Source))
		}
	case types.VolumeTypeTmpfs:
		if at == "/dev/shm" { // a machine has it in memory
			return
		}
		g.note("%s is on the disk, so a restart does not empty it.", at)
	default:
		g.note("%s is left out, because it is a volume of the type %s.", at, v.Type)
		return
	}
	c.files[at+"/"] = ""
}

// sharesVolume reports whether another container has the named volume, too.
func (g *group) sharesVolume(name string) bool {
	containers := 0
	for _, other := range g.file.groups {
		if slices.ContainsFunc(other.Volumes, func(v types.ServiceVolumeConfig) bool { return v.Source == name }) {
			containers += other.GetScale()
		}
	}
	return containers > 1
}

// sharedPath returns the real path that a bind mount has in common with one of another container, if either may write
// to it. Otherwise it returns "".
func (g *group) sharedPath(v types.ServiceVolumeConfig) string {
	own := filepath.Clean(v.Source)
	within := func(inner, outer string) bool {
		return strings.HasPrefix(inner+string(filepath.Separator), outer+string(filepath.Separator))
	}
	for _, other := range g.file.groups {
		if other == g && g.GetScale() == 1 {
			continue
		}
		for _, w := range other.Volumes {
			switch theirs := filepath.Clean(w.Source); {
			case w.Type != types.VolumeTypeBind || (v.ReadOnly && w.ReadOnly) || isOfSystem(own) || isOfSystem(theirs):
			case within(own, theirs):
				return own
			case within(theirs, own):
				return theirs
			}
		}
	}
	return ""
}

// isOfSystem reports whether a real path gives access to the running system, as the socket of Docker does.
func isOfSystem(source string) bool {
	return source == "/" || slices.ContainsFunc([]string{"/proc/", "/sys/", "/dev/", "/run/", "/var/run/"}, func(top string) bool {
		return strings.HasPrefix(source+"/", top) && !strings.HasPrefix(source, "/run/media/") && !strings.HasPrefix(source, "/dev/shm/")
	})
}

// mount shows a real file or folder on the machines.
func (g *group) mount(c contents, at, source string) {
	from := relative(g.file.folder, source)
	if isOfSystem(source) {
		g.warn("%s is left out, because a machine cannot reach the real system.", at)
		return
	}
	switch info, err := os.Stat(source); {
	case err != nil:
		g.warn("%s is left out: %v.", at, err)
	case !info.IsDir() && !info.Mode().IsRegular():
		g.note("%s is left out, because %s is neither a file nor a folder.", at, from)
	case strings.Contains(at+from, "${") || strings.Contains(from, `\`) || strings.TrimSpace(from) != from:
		g.note("%s is left out, because a mount cannot have such a path as %q. Rename it.", at, from)
	default:
		o := g.file.original
		c.mounts[at] = g.file.path([]any{g.written("volumes"), o.at("configs"), o.at("secrets")}, source)
	}
}

// fileObject carries over a config or a secret. It is in the given folder unless its target is absolute.
func (g *group) fileObject(c contents, folder string, use types.FileReferenceConfig, object types.FileObjectConfig) {
	at := cmp.Or(use.Target, use.Source)
	if !path.IsAbs(at) {
		at = path.Join(folder, at)
	}
	switch {
	case bool(object.External):
		g.warn("%s is left out, because %s is external.", at, use.Source)
		return
	case object.File != "":
		g.mount(c, at, object.File)
	case object.Environment == "":
		c.files[at] = referring(g.file.original.at("configs", use.Source, "content"), g.quoted(object.Content))
	default:
		c.files[at] = referring("${"+object.Environment+"}", "")
	}
	if use.UID != "" || use.GID != "" || use.Mode != nil {
		g.note("The owner and the mode of %s are not carried over. Set them with prepare if they matter.", at)
	}
}

// relative returns how a file in a folder names a path. A path that has nothing in common with the folder stays absolute.
func relative(folder, path string) string {
	rest, err := filepath.Rel(folder, path)
	rest = filepath.ToSlash(rest)
	switch {
	case err != nil || strings.Count(rest+"/", "../") >= strings.Count(filepath.ToSlash(folder), "/"):
		return filepath.ToSlash(path)
	case rest == "." || strings.HasPrefix(rest+"/", "../"):
		return rest
	}
	return "./" + rest
}
