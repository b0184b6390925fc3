package compose

import (
	"regexp"
	"testing"
)

func TestTheRestartPolicyIsCarriedOver(t *testing.T) {
	key := regexp.MustCompile(`(?m)^    restart: (.*)$|\z`)
	for keys, want := range map[string]string{
		"expose: [80]":                 `"no"`,
		"restart: 'no'":                `"no"`,
		"restart: always":              "",
		"restart: unless-stopped":      "",
		"restart: on-failure":          `"on-failure"`,
		"restart: 'on-failure:3'":      `"on-failure:3"`,
		"deploy: {restart_policy: {}}": "",

		"deploy: {restart_policy: {condition: none}}":                        `"no"`,
		"deploy: {restart_policy: {condition: on-failure, max_attempts: 2}}": `"on-failure:2"`,
	} {
		if file, _ := converted(t, "s: {image: i, "+keys+"}"); key.FindStringSubmatch(file)[1] != want {
			t.Errorf("%s: want the policy %s in\n%s", keys, want, file)
		}
	}
}
