//go:build linux && (amd64 || arm64)

package linux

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

const cgroupFolder = "sys/fs/cgroup"

func fixedText(text string) func() string { return func() string { return text } }

// specialTexts returns the special files that have text, by their names.
func specialTexts(p *Process) map[string]func() string {
	ownDirectory := p.ownDirectory()
	booted := p.bootedAt.Unix()
	users, groups := p.program.User.passwd()
	texts := map[string]func() string{
		"etc/hosts":              p.hostsFile,
		"proc/uptime":            func() string { return fmt.Sprintf("%.2f 0.00\n", p.Uptime().Truncate(10*time.Millisecond).Seconds()) },
		ownDirectory + "/comm":   func() string { return p.threads[0].command() + "\n" },
		ownDirectory + "/limits": p.limits.text,
		"proc/sys/fs/nr_open":    fixedText(fmt.Sprintln(mostDescriptors)),
		ownDirectory + "/stat": func() string {
			return fmt.Sprintf("%d (%s) R %d %d %d 0 -1 0 0 0 0 0 0 0 0 0 20 0 %d 0 0 %d %d 18446744073709551615%s\n",
				p.ID, p.threads[0].command(), p.parentID(), p.job, p.session, len(p.threads), virtualKiB<<10, residentKiB/4, strings.Repeat(" 0", 27))
		},
		ownDirectory + "/status": func() string {
			line := func(i ids) string { return fmt.Sprintf("%d\t%d\t%d\t%[2]d", i[0], i[1], i[2]) }
			return fmt.Sprintf("Name:\t%s\nState:\tR (running)\nTgid:\t%d\nPid:\t%[2]d\nPPid:\t%d\n", p.threads[0].command(), p.ID, p.parentID()) +
				fmt.Sprintf("Uid:\t%s\nGid:\t%s\n", line(p.user), line(p.group)) +
				fmt.Sprintf("VmSize:\t%d kB\nVmRSS:\t%d kB\nThreads:\t%d\n", virtualKiB, residentKiB, len(p.threads))
		},
	}
	for name, text := range map[string]string{ //lockstep:unordered fills a map
		"etc/hostname":      p.Host.Name + "\n",
		"etc/resolv.conf":   "nameserver " + string(resolverIP) + "\n",
		"etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
		"etc/passwd":        users,
		"etc/group":         groups,

		"proc/cpuinfo": "processor\t: 0\nmodel name\t: Simulated processor\nphysical id\t: 0\ncore id\t\t: 0\ncpu cores\t: 1\n\n",
		"proc/loadavg": fmt.Sprintf("0.00 0.00 0.00 1/1 %d\n", p.ID),
		"proc/meminfo": fmt.Sprintf("MemTotal: %d kB\nMemFree: %d kB\nMemAvailable: %[2]d kB\n", machineKiB, machineKiB-residentKiB) +
			"Buffers: 0 kB\nCached: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n",
		"proc/mounts":                     "/dev/root / ext4 rw 0 0\nshm /dev/shm tmpfs rw 0 0\n",
		"proc/stat":                       fmt.Sprintf("cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\nbtime %d\n", booted),
		"proc/sys/kernel/hostname":        p.Host.Name + "\n",
		"proc/sys/net/core/somaxconn":     "4096\n",
		"proc/sys/vm/max_map_count":       "65530\n",
		"proc/sys/vm/overcommit_memory":   "0\n",
		"sys/devices/system/cpu/possible": "0\n",
		"sys/devices/system/cpu/online":   "0\n",
		"sys/devices/system/cpu/present":  "0\n",

		ownDirectory + "/cgroup":    "0::/\n",
		ownDirectory + "/cmdline":   strings.Join(p.program.Args, "\x00") + "\x00",
		ownDirectory + "/environ":   strings.Join(p.program.Env, "\x00") + "\x00",
		ownDirectory + "/mountinfo": "1 1 0:1 / / rw - ext4 /dev/root rw\n3 1 0:3 / /dev/shm rw - tmpfs shm rw\n",
		ownDirectory + "/statm":     fmt.Sprintf("%d %d 0 0 0 0 0\n", virtualKiB/4, residentKiB/4),
	} {
		texts[name] = fixedText(text)
	}
	addKernelTexts(texts, p.Machine)
	addNetworkTexts(texts, p)
	if p.program.Root != nil {
		addCgroup(texts, ownDirectory)
	}
	return texts
}

// addKernelTexts adds the files about the kernel that entry scripts read.
func addKernelTexts(texts map[string]func() string, m *Machine) {
	texts["proc/version"] = fixedText("Linux version " + kernelRelease + " (root@lockstep) (gcc) #1\n")
	texts["proc/sys/kernel/osrelease"] = fixedText(kernelRelease + "\n")
	texts["proc/sys/kernel/pid_max"] = fixedText("4194304\n")
	texts["proc/sys/fs/file-max"] = fixedText("9223372036854775807\n")
	texts["proc/sys/net/ipv4/ip_local_port_range"] = fixedText("32768\t60999\n")
	texts["proc/sys/kernel/random/uuid"] = func() string {
		var id [16]byte
		m.fillRandomly(id[:])
		id[6] = id[6]&0x0f | 0x40 // the version and the variant of RFC 9562
		id[8] = id[8]&0x3f | 0x80
		return fmt.Sprintf("%x-%x-%x-%x-%x\n", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
	}
}

// addCgroup adds a cgroup of version 2 whose limits are the size of the machine, as a container has it.
func addCgroup(texts map[string]func() string, ownDirectory string) {
	texts["proc/mounts"] = fixedText(texts["proc/mounts"]() + "cgroup2 /" + cgroupFolder + " cgroup2 ro 0 0\n")
	texts[ownDirectory+"/mountinfo"] = fixedText(texts[ownDirectory+"/mountinfo"]() + "2 1 0:2 / /" + cgroupFolder + " ro - cgroup2 cgroup2 rw\n")
	texts["proc/cgroups"] = fixedText("#subsys_name\thierarchy\tnum_cgroups\tenabled\n" +
		"cpuset\t0\t1\t1\ncpu\t0\t1\t1\ncpuacct\t0\t1\t1\nblkio\t0\t1\t1\nmemory\t0\t1\t1\npids\t0\t1\t1\n")
	for name, value := range map[string]any{ //lockstep:unordered fills a map
		"cgroup.controllers": "cpuset cpu memory pids", "cpuset.cpus.effective": 0, "cpu.max": "100000 100000", "cpu.weight": 100,
		"memory.max": int64(MemoryBytes), "memory.high": "max", "memory.current": residentKiB << 10, "memory.swap.max": 0,
		"pids.max": MostThreads,
	} {
		texts[cgroupFolder+"/"+name] = fixedText(fmt.Sprintln(value))
	}
}
