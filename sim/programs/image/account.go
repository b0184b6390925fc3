package image

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Account is whom the programs of an image run as.
type Account struct {
	UID, GID uint32
	Groups   []uint32 // the supplementary ones
	Home     string
}

// Account returns whom a user means. As for docker run, that is a name or a number, which a colon and a group may follow.
// If it is empty, the image's own counts.
func (i *Image) Account(user string) (Account, error) {
	root, err := i.Files()
	if err != nil {
		return Account{}, err
	}
	users, err := i.table(root, "/etc/passwd")
	if err != nil {
		return Account{}, err
	}
	groups, err := i.table(root, "/etc/group")
	if err != nil {
		return Account{}, err
	}
	user, group, _ := strings.Cut(cmp.Or(user, i.Config.User), ":")
	a := Account{Home: "/"}
	line, uid, found := users.find(cmp.Or(user, "0"))
	if !found {
		return a, fmt.Errorf("its /etc/passwd has no user %q; name one that it has, or give a number", user)
	}
	a.UID = uid
	if line != nil {
		a.GID, _ = parseID(line[3]) // Docker takes 0 for a damaged one, too
		a.Home = cmp.Or(line[5], a.Home)
	}
	if group != "" {
		if _, a.GID, found = groups.find(group); !found {
			return a, fmt.Errorf("its /etc/group has no group %q; name one that it has, or give a number", group)
		}
		return a, nil
	}
	for _, g := range groups {
		if gid, valid := parseID(g[2]); valid && line != nil && slices.Contains(strings.Split(g[3], ","), line[0]) {
			a.Groups = append(a.Groups, gid)
		}
	}
	return a, nil
}

// table has the lines of /etc/passwd or /etc/group, each with at least the seven fields of the former.
type table [][]string

// table reads a file of the image. One that is missing has no lines.
func (i *Image) table(root *File, name string) (t table, err error) {
	if name, err = root.resolve(name); err != nil {
		return nil, err
	}
	f := root.Lookup(name)
	if f == nil || !f.Mode.IsRegular() {
		return nil, nil
	}
	text, err := os.ReadFile(i.Content(f))
	for line := range strings.Lines(string(text)) {
		t = append(t, strings.Split(strings.TrimSpace(line)+"::::::", ":"))
	}
	return t, err
}

// find returns the line and the id for a name or a number. A number and root need no line.
func (t table) find(name string) (line []string, id uint32, found bool) {
	number, isNumber := parseID(name)
	for _, line := range t {
		if id, valid := parseID(line[2]); valid && (isNumber && id == number || !isNumber && line[0] == name) {
			return line, id, true
		}
	}
	return nil, number, isNumber || name == "root"
}

func parseID(text string) (id uint32, valid bool) {
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0, false
	}
	return uint32(n), true
}
