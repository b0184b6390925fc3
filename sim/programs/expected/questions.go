package expected

import "time"

// answer answers the question with this id.
func (d *device) answer(id string) { d.reply([]byte(id + "\n")) }

// afterFaults calls f when the faults are over, which may be now.
func (c *Checks) afterFaults(f func()) {
	if c.over {
		f()
	} else {
		c.waiting = append(c.waiting, f)
	}
}

// wait answers when the faults are over.
func (d *device) wait(words []string) error {
	d.afterFaults(func() { d.answer(words[0]) })
	return nil
}

// late answers when nine tenths of the time to settle have passed. The rest is for the client to say what it misses.
func (d *device) late(words []string) error {
	d.afterFaults(func() {
		if left := d.overNs + d.w.Schedule.HealNs/10*9 - d.w.Now(); left > 0 {
			d.w.Scheduler.After(time.Duration(left), func() { d.answer(words[0]) })
		} else {
			d.answer(words[0])
		}
	})
	return nil
}
