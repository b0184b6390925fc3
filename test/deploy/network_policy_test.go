package deploy_test

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.yaml.in/yaml/v4"
)

type labels map[string]string

// selector selects pods or namespaces.
type selector struct {
	MatchLabels labels `yaml:"matchLabels"`
}

func (s *selector) selects(l labels) bool {
	for name, value := range s.MatchLabels {
		if l[name] != value {
			return false
		}
	}
	return true
}

// networkPolicy has the fields of a NetworkPolicy's spec that the manifest uses.
type networkPolicy struct {
	Pods    selector `yaml:"podSelector"`
	Ingress []struct {
		Ports []struct{ Port int }
		From  []struct {
			Pods       *selector `yaml:"podSelector"`
			Namespaces *selector `yaml:"namespaceSelector"`
		}
	}
}

// admits applies the rules of Kubernetes. The namespace is nil for that of the policy.
func (p *networkPolicy) admits(namespace, pod labels, port int) bool {
	for _, rule := range p.Ingress {
		if len(rule.Ports) > 0 && !slices.Contains(rule.Ports, struct{ Port int }{port}) {
			continue
		}
		admitted := len(rule.From) == 0
		for _, from := range rule.From {
			inNamespace := namespace == nil
			if from.Namespaces != nil {
				inNamespace = from.Namespaces.selects(namespace)
			}
			byAddress := from.Namespaces == nil && from.Pods == nil // an ipBlock, which may cover any pod
			admitted = admitted || byAddress || (inNamespace && (from.Pods == nil || from.Pods.selects(pod)))
		}
		if admitted {
			return true
		}
	}
	return false
}

func readManifest(t *testing.T, name string, into any) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "deploy/kubernetes", name))
	if err == nil {
		err = yaml.Unmarshal(text, into)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// TestWhoReachesThePods needs no cluster.
func TestWhoReachesThePods(t *testing.T) {
	var kustomization struct{ Resources []string }
	var policy struct{ Spec networkPolicy }
	var set struct {
		Spec struct {
			Template struct {
				Metadata struct{ Labels labels }
				Spec     struct {
					Containers []struct {
						Ports []struct {
							Name   string
							Number int `yaml:"containerPort"`
						}
					}
				}
			}
		}
	}
	readManifest(t, "kustomization.yaml", &kustomization)
	readManifest(t, "network-policy.yaml", &policy)
	readManifest(t, "statefulset.yaml", &set)
	node := set.Spec.Template.Metadata.Labels
	if !slices.Contains(kustomization.Resources, "network-policy.yaml") || !policy.Spec.Pods.selects(node) {
		t.Fatal("the policy does not apply to the nodes")
	}
	client := labels{"lockstep/client": "true"}
	all := labels{"lockstep/client": "true", "lockstep/admin": "true", "lockstep/monitoring": "true"}
	maps.Copy(all, node)
	for _, c := range []struct {
		who            string
		namespace, pod labels
		want           []string
	}{
		{"a node", nil, node, []string{"nodes"}},
		{"an administrator", nil, labels{"lockstep/admin": "true"}, []string{"nodes"}},
		{"a client beside the nodes", nil, client, []string{"kafka"}},
		{"another pod beside the nodes", nil, nil, nil},
		{"a client", client, client, []string{"kafka"}},
		{"another pod beside a client", client, nil, nil},
		{"a pod that labels itself", labels{}, all, nil},
		{"monitoring", labels{"lockstep/monitoring": "true"}, nil, []string{"admin"}},
	} {
		var got []string
		for _, port := range set.Spec.Template.Spec.Containers[0].Ports {
			if policy.Spec.admits(c.namespace, c.pod, port.Number) {
				got = append(got, port.Name)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s reaches the ports %v instead of %v", c.who, got, c.want)
		}
	}
}
