package compose

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/lockstep-log/lockstep/internal/shell"
)

// image names the image, or an archive if the project builds it. No registry has such an image.
func (g *group) image() {
	builder, isBuilt := g.builder()
	if !isBuilt {
		g.set("image", referring(g.written("image"), scalar(g.Image)))
		return
	}
	archive := "./" + builder.Name + ".tar"
	if own := g.file.find(builder.Name); own != nil {
		archive = "./" + own.name + ".tar"
	}
	g.set("image", scalar(archive))
	name := shell.Quote(g.file.imageOf(&builder))
	if hidden := g.file.hide(g.file.imageOf(&builder)); hidden != g.file.imageOf(&builder) {
		name = `"` + hidden + `"`
	}
	g.file.add(blocking, g.Name, fmt.Sprintf("sim builds no images. Make this one beside the cluster file: docker compose build %s && docker save -o %s %s",
		builder.Name, archive, name))
}

// builder returns the first service that builds the image of this one. It need not be one that runs.
func (g *group) builder() (_ types.ServiceConfig, exists bool) {
	p := g.file.project
	wanted := shortName(g.file.imageOf(&g.ServiceConfig))
	for _, services := range []types.Services{p.Services, p.DisabledServices} {
		for _, name := range slices.Sorted(maps.Keys(services)) {
			s := services[name]
			if s.Build == nil {
				continue
			}
			tags := append([]string{g.file.imageOf(&s)}, s.Build.Tags...)
			if s.Image == "" {
				tags = append(tags, strings.ToLower(p.Name+"_"+name)) // as version 1 of Compose has called it
			}
			if slices.ContainsFunc(tags, func(tag string) bool { return shortName(tag) == wanted }) {
				return s, true
			}
		}
	}
	return types.ServiceConfig{}, false
}

// imageOf returns the name that Compose gives to the image of a service.
func (f *file) imageOf(s *types.ServiceConfig) string {
	return cmp.Or(s.Image, strings.ToLower(f.project.Name+"-"+s.Name))
}

// shortName removes the defaults from the name of an image.
func shortName(image string) string {
	return strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(image, "docker.io/"), "library/"), ":latest")
}
