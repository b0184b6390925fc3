//go:build linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"strings"
	"time"
)

// What a program is told about memory, in KiB. The real figures would differ between runs.
const (
	machineKiB  = MemoryBytes >> 10
	virtualKiB  = 1 << 20
	residentKiB = 64 << 10
)

func fixedText(text string) func() string { return func() string { return text } }

// specialTexts returns the special files that have text, by their names.
func specialTexts(p *Process) map[string]func() string {
	ownDirectory, command, booted := p.ownDirectory(), fmt.Sprintf("%.15s", p.Name()), p.bootedAt.Unix()
	users, groups := p.program.User.passwd()
	texts := map[string]func() string{
		"etc/hosts": func() string {
			var hosts strings.Builder
			hosts.WriteString("127.0.0.1 localhost\n")
			for _, h := range p.Hosts {
				fmt.Fprintln(&hosts, h.IP, h.Name)
			}
			for _, h := range p.Hosts { // the first line with a name counts
				for _, alias := range h.Aliases {
					fmt.Fprintln(&hosts, h.IP, alias)
				}
			}
			return hosts.String()
		},
		"proc/uptime": func() string { return fmt.Sprintf("%.2f 0.00\n", p.Uptime().Truncate(10*time.Millisecond).Seconds()) },
	}
	for name, text := range map[string]string{ //lockstep:unordered fills a map
		"etc/hostname":      p.Host.Name + "\n",
		"etc/resolv.conf":   "nameserver 127.0.0.1\n",
		"etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files\n",
		"etc/passwd":        users,
		"etc/group":         groups,

		"proc/cpuinfo": "processor\t: 0\nmodel name\t: Simulated processor\nphysical id\t: 0\ncore id\t\t: 0\ncpu cores\t: 1\n\n",
		"proc/loadavg": fmt.Sprintf("0.00 0.00 0.00 1/1 %d\n", p.ID),
		"proc/meminfo": fmt.Sprintf("MemTotal: %d kB\nMemFree: %d kB\nMemAvailable: %[2]d kB\n", machineKiB, machineKiB-residentKiB) +
			"Buffers: 0 kB\nCached: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n",
		"proc/mounts":                     "/dev/root / ext4 rw 0 0\n",
		"proc/stat":                       fmt.Sprintf("cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\nbtime %d\n", booted),
		"proc/sys/kernel/hostname":        p.Host.Name + "\n",
		"proc/sys/net/core/somaxconn":     "4096\n",
		"proc/sys/vm/max_map_count":       "65530\n",
		"proc/sys/vm/overcommit_memory":   "0\n",
		"sys/devices/system/cpu/possible": "0\n",
		"sys/devices/system/cpu/online":   "0\n",
		"sys/devices/system/cpu/present":  "0\n",

		ownDirectory + "/cgroup":      "0::/\n",
		ownDirectory + "/cmdline":     strings.Join(p.program.Args, "\x00") + "\x00",
		ownDirectory + "/comm":        command + "\n",
		ownDirectory + "/environ":     strings.Join(p.program.Env, "\x00") + "\x00",
		ownDirectory + "/mountinfo":   "1 1 0:1 / / rw - ext4 /dev/root rw\n",
		ownDirectory + "/net/netstat": "IpExt: InOctets OutOctets\nIpExt: 0 0\n",
		ownDirectory + "/limits": fmt.Sprintf("%-26s%-21s%-21s%s\n", "Limit", "Soft Limit", "Hard Limit", "Units") +
			fmt.Sprintf("%-26s%-21d%-21[2]d%s\n", "Max open files", Descriptors, "files") +
			fmt.Sprintf("%-26s%-21s%-21[2]s%s\n", "Max address space", "unlimited", "bytes"),
		ownDirectory + "/stat": fmt.Sprintf("%d (%s) R 1 %[1]d %[1]d 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 0 %[3]d %d 18446744073709551615%s\n",
			p.ID, command, virtualKiB<<10, residentKiB/4, strings.Repeat(" 0", 27)),
		ownDirectory + "/statm": fmt.Sprintf("%d %d 0 0 0 0 0\n", virtualKiB/4, residentKiB/4),
		ownDirectory + "/status": fmt.Sprintf("Name:\t%s\nState:\tR (running)\nTgid:\t%d\nPid:\t%[2]d\nPPid:\t1\n", command, p.ID) +
			fmt.Sprintf("Uid:\t0\t0\t0\t0\nGid:\t0\t0\t0\t0\nVmSize:\t%d kB\nVmRSS:\t%d kB\nThreads:\t1\n", virtualKiB, residentKiB),
	} {
		texts[name] = fixedText(text)
	}
	return texts
}
