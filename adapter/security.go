package adapter

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lockstep-log/lockstep/adapter/internal/dropping"
	"github.com/lockstep-log/lockstep/adapter/kafka"
	"github.com/lockstep-log/lockstep/adapter/login"
	"github.com/lockstep-log/lockstep/adapter/osenv"
	"github.com/lockstep-log/lockstep/adapter/rpc"
	"github.com/lockstep-log/lockstep/adapter/secure"
	"github.com/lockstep-log/lockstep/engine"
	"github.com/lockstep-log/lockstep/engine/access"
	"github.com/lockstep-log/lockstep/engine/metadata"
	"github.com/lockstep-log/lockstep/internal/input"
)

// SecurityConfig says who may use a node.
type SecurityConfig struct {
	// Authentication is "required" or "none". If it is required, clients must log in, and the
	// access rules decide what each of them may do. With "none", everybody who reaches the ports of
	// the node may read and change everything, unless tls.clientCertAuth is set. If this key is
	// missing, clients need no login either, but each port that other machines can reach must use
	// TLS, and demands client certificates. Default: no login.
	Authentication string `yaml:"authentication,omitempty"`

	// SuperUsers are the users that may do everything. They need no access rules. The list should be the
	// same on all nodes. Default: none.
	SuperUsers []string `yaml:"superUsers,omitempty,flow"`

	// FirstPassword is a file with the password of the first of the superUsers. The node creates this
	// user if the cluster has no users yet. Later changes of the file have no effect. Default: none.
	FirstPassword string `yaml:"firstPassword,omitempty"`

	// NodeSecret is a file with a secret text of at least 16 characters, the same on all nodes. Nodes
	// recognize each other by this secret. A node that demands logins refuses other nodes that have
	// neither the secret nor a certificate (see tls). The file may have several secrets, one on each
	// line. A node sends the first one and accepts all, so that the secret can be changed while the
	// cluster runs. Default: none.
	NodeSecret string `yaml:"nodeSecret,omitempty"`

	// SessionLifetime is how long the login of a Kafka client is valid. After this time, most
	// clients log in again by themselves, and the node disconnects the others. Default: 0, which
	// means that a login is valid until its connection ends, or its user is removed or gets another
	// password.
	SessionLifetime Duration `yaml:"sessionLifetime,omitempty"`
}

// The values of SecurityConfig.Authentication.
const (
	loginRequired = "required"
	loginNone     = "none"
)

// leastSecret is the smallest length of the nodes' secret.
const leastSecret = 16

func (c *Config) demandsLogin() bool { return c.Security.Authentication == loginRequired }

func (c *Config) checkSecurity() error {
	s := &c.Security
	switch s.Authentication = strings.ToLower(s.Authentication); {
	case s.Authentication != "" && !c.demandsLogin() && s.Authentication != loginNone:
		return inputf("security: authentication is %q; use required or none", s.Authentication)
	case s.SessionLifetime < 0 || s.SessionLifetime > 0 && time.Duration(s.SessionLifetime) < time.Second:
		return inputf("security: sessionLifetime is %v; use 1s or more, or leave it out", time.Duration(s.SessionLifetime))
	case c.demandsLogin() && !c.managed():
		return inputf("security: authentication: the users are part of a managed cluster, and this one is static; set firstNodes, or leave authentication out")
	case c.demandsLogin() && c.NewMachine != nil:
		return inputf("security: authentication: this program replicates its own state machine, and there are no access rules for it")
	case c.demandsLogin() && len(s.SuperUsers) == 0:
		return inputf("security: superUsers: name at least one user; without rules, only these users may do anything")
	case s.FirstPassword != "" && len(s.SuperUsers) == 0:
		return inputf("security: firstPassword is the password of the first of the superUsers; name one")
	case c.demandsLogin() && len(c.Nodes) > 1 && s.NodeSecret == "" && !c.TLS.identifiesNodes():
		return inputf("security: nodeSecret: set a file with a secret text, the same on all nodes, or set tls.peers to require; otherwise, a node that demands logins does not admit the others")
	}
	for _, name := range s.SuperUsers {
		if name = access.UserName(strings.TrimSpace(name)); name == "" || len(name) > metadata.MaxUserName {
			return inputf("security: superUsers: %q has %d bytes; use 1 to %d", name, len(name), metadata.MaxUserName)
		}
	}
	return nil
}

// admitsAnonymous reports whether a listener is an exception from the logins that the node demands.
func (c *Config) admitsAnonymous(l *listener) bool {
	return c.demandsLogin() && l.authentication == loginNone
}

// warnOfExceptions logs which listeners demand less than the other ports of a node with logins.
func (n *Node) warnOfExceptions() {
	for _, l := range n.cfg.listeners() {
		dropsCertificates := n.cfg.TLS.demandsCertificates() && !l.tls.demandsCertificates()
		switch {
		case !n.cfg.demandsLogin():
		case dropsCertificates && !n.cfg.admitsAnonymous(&l):
			n.log.Warn("a password is enough at this listener, because it needs no client certificate, unlike the node's other ports",
				"listener", l.shown(), "listen", l.listen)
		case !n.cfg.admitsAnonymous(&l):
		case slices.Contains(n.cfg.superUsers(), kafka.Anonymous):
			n.log.Warn("everybody who reaches this listener may read and change everything, because it needs no login and ANONYMOUS is a super user",
				"listener", l.shown(), "listen", l.listen)
		default:
			n.log.Warn("this listener needs no login: everybody who reaches it may do what the access rules allow User:ANONYMOUS or User:*",
				"listener", l.shown(), "listen", l.listen)
		}
	}
}

// demandsCertificates reports whether only clients with a certificate can connect.
func (t TLSConfig) demandsCertificates() bool {
	return t.ClientCertAuth && t.withDefaults().Clients == secure.Require
}

// identifiesNodes reports whether nodes recognize each other by their certificates.
func (t TLSConfig) identifiesNodes() bool {
	return t.used() && t.withDefaults().Peers == secure.Require
}

// superUsers returns the principals of the super users. Earlier versions did not recognize the prefix
// "user:", so that "user:bob" was the name of a user. If there is such a user, it keeps its rights.
func (c *Config) superUsers() (principals []string) {
	for _, typed := range c.Security.SuperUsers {
		typed = strings.TrimSpace(typed)
		for _, name := range []string{access.UserName(typed), strings.TrimPrefix(typed, access.UserPrefix)} {
			if principal := access.UserPrefix + name; !slices.Contains(principals, principal) {
				principals = append(principals, principal)
			}
		}
	}
	return principals
}

// ReadSecret reads a password or another secret text from a file, and removes the spaces and line
// ends around it. Errors match ErrInput and do not contain the text.
func ReadSecret(file string) (string, error) {
	b, err := input.Secret.Read(file)
	if err != nil {
		return "", inputError{err}
	}
	return ParseSecret(file, b)
}

// ParseSecret is like ReadSecret, but the caller has already read the text: b contains it. The
// parameter `name` says where the text is from, and the errors begin with it.
func ParseSecret(name string, b []byte) (string, error) {
	b, err := input.Text(b)
	if err != nil {
		return "", inputf("%s: %w", name, err)
	}
	switch b = bytes.TrimSpace(b); {
	case len(b) == 0:
		return "", inputf("%s: there is no password in it", name)
	case bytes.ContainsAny(b, "\r\n"):
		return "", inputf("%s: a password must be a single line", name)
	}
	return string(b), nil
}

// readSecrets reads the secrets of the nodes into n.secrets. It also reads the password of the
// first user from its file, and returns the password. If no such file is configured, it returns "".
func (n *Node) readSecrets() (first string, err error) {
	if n.secrets, err = n.cfg.nodeSecrets(); err != nil || n.cfg.Security.FirstPassword == "" {
		return "", err
	}
	if first, err = ReadSecret(n.cfg.Security.FirstPassword); err != nil {
		return "", inputf("security: firstPassword: %w", err)
	}
	return first, nil
}

// nodeSecrets reads the secrets of the nodes, one in each line. It returns nil if none is configured.
func (c *Config) nodeSecrets() (all [][]byte, err error) {
	file := c.Security.NodeSecret
	if file == "" {
		return nil, nil
	}
	b, err := input.Secret.Read(file)
	if err == nil {
		b, err = input.Text(b)
	}
	if err != nil {
		return nil, inputf("security: nodeSecret: %w", err)
	}
	for line := range bytes.Lines(b) {
		line = bytes.TrimSpace(line)
		switch {
		case len(line) == 0:
		case len(line) < leastSecret:
			return nil, inputf("security: nodeSecret: a secret in %s has %d characters; use at least %d, for example from \"openssl rand -hex 32\"", file, len(line), leastSecret)
		default:
			all = append(all, line)
		}
	}
	if len(all) == 0 {
		return nil, inputf("security: nodeSecret: there is no secret in %s", file)
	}
	return all, nil
}

// sentSecret returns the secret that a node sends, or nil if there is none.
func sentSecret(all [][]byte) []byte {
	if len(all) == 0 {
		return nil
	}
	return all[0]
}

// asNode returns a copy of ctx with which this node sends requests to other nodes. The copy
// contains the nodes' secret and the TLS settings of this node.
func (c *Config) asNode(ctx context.Context) (context.Context, error) {
	secrets, err := c.nodeSecrets()
	if err != nil {
		return ctx, err
	}
	return c.withTLS(rpc.AsNode(ctx, sentSecret(secrets)))
}

// Login is the name and the password of a user.
type Login = rpc.Login

// WithLogin returns a copy of ctx that contains the login of a user. If Connect, NewAdmin or another
// function of this package gets the copy, it logs in as this user. It sends the password to another
// machine only with TLS (see WithTLS), unless Login.Unencrypted is set.
func WithLogin(ctx context.Context, l Login) context.Context { return rpc.WithLogin(ctx, l) }

// loginError explains that a node has refused a request because the login was missing or wrong.
func loginError(ctx context.Context, err error) error {
	if user := rpc.UserOf(ctx); user != "" {
		return inputf("the cluster refused the login of user %s: %s", user, shortCause(err))
	}
	return inputf("this cluster demands a login: give the name of a user with --user, and a file with the password with --password-file")
}

// protection checks the logins and the rights of a node's clients. It is nil if clients need not log in.
type protection struct {
	checker *login.Checker
	guard   *rpc.Guard
}

func (n *Node) protect() {
	if !n.cfg.demandsLogin() {
		return
	}
	checker := login.New(n.loginUsers())
	var failedLogins dropping.LogLimit
	n.protection = &protection{checker, &rpc.Guard{
		Checker: checker, SuperUsers: n.cfg.superUsers(), NodeSecrets: n.secrets, Nodes: n.network.Addresses,
		Refused: func(user string) {
			if failedLogins.Allows() {
				n.log.Warn("a client could not log in", "user", user)
			}
		},
	}}
	n.budgets.Protect(n.protection.guard)
}

// kafkaLogin returns how Kafka clients log in, or nil if they cannot.
func (n *Node) kafkaLogin() *kafka.Login {
	if n.protection == nil {
		if n.cfg.Security.Authentication != loginNone || !n.cfg.managed() || n.cfg.NewMachine != nil {
			return nil
		}
		return &kafka.Login{Checker: login.New(n.loginUsers()), Optional: true}
	}
	return &kafka.Login{Checker: n.protection.checker, Lifetime: time.Duration(n.cfg.Security.SessionLifetime)}
}

// usersTime is how long a node waits for the controller when it needs the newest users. A node may
// need these users to check the login of a status request. This request must be answered within
// statusTimeout, so usersTime is shorter.
const usersTime = 2 * time.Second

// askForUsers waits until this node has the newest users from the controller. If the wait succeeds,
// askForUsers returns engine.None. From then on, the method `state` returns a state with these
// users.
func (n *Node) askForUsers(ctx context.Context) (engine.Code, error) {
	code, err := osenv.Ask(ctx, n.loop, func(done func(engine.Code)) { n.engine.ClusterBarrier(usersTime, done) })
	if err == nil && code == engine.None {
		if s := n.state(); s != nil && len(s.Users().All()) == 0 {
			n.withoutUsers.Store(new(time.Now()))
		}
	}
	return code, err
}

// state returns the newest state of the cluster that this node has, or nil if it has none.
func (n *Node) state() (s *metadata.State) {
	if !n.loop.Call(func() { s = n.engine.Cluster() }) {
		return nil
	}
	return s
}

// knowsAccess reports whether the node knows any users, access rules or quotas.
func (n *Node) knowsAccess() bool {
	s := n.state()
	return s != nil && s.HasAccess()
}

// users returns the function that looks up the users of the cluster for logins. A node that has
// just started may not know the newest users, so the first call of this function waits for the
// controller. If there is no controller, the function returns the users that the node knows, so
// that somebody can log in and find out what is wrong.
func (n *Node) users() login.Users {
	asked := new(atomic.Bool)
	return func(ctx context.Context, newest bool) (access.Users, error) {
		if newest || !asked.Load() {
			switch code, err := n.askForUsers(ctx); {
			case err != nil:
				return access.Users{}, errors.Join(login.ErrUnavailable, err)
			case code == engine.None, code == engine.RequestTimedOut && n.knowsAccess():
				asked.Store(true)
			case !asked.Load():
				return access.Users{}, login.ErrUnavailable
			}
		}
		state := n.state()
		if state == nil {
			return access.Users{}, login.ErrUnavailable
		}
		return state.Users(), nil
	}
}

// loginUsers wraps the function that the method `users` returns. As long as the cluster has no
// users, the wrapper returns login.ErrNoUsers. The first user may be created in a moment, and this
// error makes clients try again until then. After a refused login, clients would give up.
func (n *Node) loginUsers() login.Users {
	users := n.users()
	return func(ctx context.Context, newest bool) (access.Users, error) {
		all, err := users(ctx, newest)
		if err == nil && len(all.All()) == 0 {
			err = login.ErrNoUsers
		}
		return all, err
	}
}

// iterations is how often a password is hashed. A higher number would slow down attackers, but also
// clients: librdkafka needs a quarter of a second for 8192 iterations, at each connection.
const iterations = 8192

// saltBytes is the size of the salts that this program makes.
const saltBytes = 24

// NewPassword returns the command that creates a user, or gives it another password. The command
// contains only salted keys, not the password. Computing them takes many milliseconds.
func NewPassword(user, password string) metadata.AlterUser {
	c := metadata.AlterUser{Name: user}
	for _, m := range access.Mechanisms() {
		salt := make([]byte, saltBytes)
		_, _ = rand.Read(salt) // never fails
		c.Set = append(c.Set, access.NewCredential(m, iterations, salt, access.Salted(m, login.Normal(password), salt, iterations)))
	}
	return c
}
