package serve

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/embed"
)

func writeConfig(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "etcd.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// input holds the three sources. Flags and variables are separated by spaces.
type input struct{ flags, environment, file string }

func (in input) resolve(t *testing.T) (config embed.Config, warnings []string, err error) {
	t.Helper()
	args := strings.Fields(in.flags)
	if in.file != "" {
		args = append(args, "--config-file", writeConfig(t, in.file))
	}
	o := newServeOptions()
	table := o.table()
	flags, err := parseCommandLine(table, args)
	if err == nil {
		warnings, err = o.resolve(table, flags, strings.Fields(in.environment))
	}
	return o.config, warnings, err
}

// yamlFor returns a file that sets the key with the given path.
func yamlFor(path, value string) string {
	if section, rest, ok := strings.Cut(path, "."); ok {
		return fmt.Sprintf("%s: {%s}", section, yamlFor(rest, value))
	}
	return fmt.Sprintf("%s: '%s'", path, value)
}

// inEachSource returns an input for each way in which s can get a value.
func inEachSource(s *setting, value string) []input {
	return []input{
		{flags: "--" + s.name + "=" + value},
		{environment: variableName(s.name) + "=" + value},
		{file: yamlFor(cmp.Or(s.fileKey, s.name), value)},
	}
}

// Every implemented flag reaches the server's configuration, from each source.
func TestEverySettingTakesEffect(t *testing.T) {
	values := map[string]string{
		"name": "n", "data-dir": "d", "advertise-client-urls": "https://a:1", "election-timeout": "2000",
		"quota-backend-bytes": "1", "max-request-bytes": "2", "max-txn-ops": "3", "max-connections": "4",
		"max-concurrent-streams": "5", "grpc-keepalive-min-time": "6s", "grpc-keepalive-interval": "7s",
		"grpc-keepalive-timeout": "8s", "auto-compaction-mode": "revision", "auto-compaction-retention": "9",
		"watch-progress-notify-interval": "10s", "unsafe-no-fsync": "true", "record": "r",
		"listen-client-urls": "https://b:1,unix://c", "listen-metrics-urls": "https://d:1", "cors": "https://e",
		"listen-client-http-urls": "https://j:1", "initial-advertise-peer-urls": "https://k:1",
		"host-whitelist": "f,g", "enable-grpc-gateway": "false", "enable-pprof": "true", "enable-v2": "true",
		"cert-file": "cert", "key-file": "key", "auto-tls": "true", "self-signed-cert-validity": "2",
		"trusted-ca-file": "ca", "client-cert-auth": "true", "client-crl-file": "crl",
		"client-cert-allowed-hostname": "h,i", "tls-min-version": "TLS1.2", "tls-max-version": "TLS1.3",
		"cipher-suites": "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
		"auth-token":    "jwt,sign-method=HS256", "auth-token-ttl": "11", "bcrypt-cost": "12",
	}

	want := embed.Config{
		Name: "n", Dir: "d", AdvertiseURLs: []string{"https://a:1"}, ElectionTimeout: 2 * time.Second,
		Limits:         server.Limits{Quota: 1, Limits: kv.Limits{RequestBytes: 2, TxnOps: 3}},
		MaxConnections: 4, MaxConcurrentStreams: 5, KeepAliveMinTime: 6 * time.Second,
		KeepAliveInterval: 7 * time.Second, KeepAliveTimeout: 8 * time.Second,
		Compaction: server.Compaction{Revisions: 9}, ProgressInterval: 10 * time.Second, NoSync: true, Record: "r",
		ClientURLs: []string{"https://b:1", "unix://c"}, MetricsURLs: []string{"https://d:1"},
		HTTPURLs: []string{"https://j:1"}, PeerURLs: []string{"https://k:1"},
		Origins: []string{"https://e"}, Hosts: []string{"f", "g"}, NoGateway: true, Profile: true, V2: true,
		Auth: embed.Auth{Token: "jwt,sign-method=HS256", TTL: 11 * time.Second, BcryptCost: 12},
		TLS: embed.TLS{
			CertFile: "cert", KeyFile: "key", Auto: true, AutoValidity: 2 * 365 * 24 * time.Hour, CAFile: "ca",
			ClientCertAuth: true, CRLFile: "crl", AllowedHostnames: []string{"h", "i"},
			MinVersion: tls.VersionTLS12, MaxVersion: tls.VersionTLS13,
			CipherSuites: []uint16{tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384},
		},
	}

	testedElsewhere := []string{"config-file", "memory", "wal-dir", "initial-cluster", "initial-cluster-state", "feature-gates", "log-level", "log-format"}
	var flags, variables, flat, nested, mixed input
	for i, s := range newServeOptions().table() {
		value, ok := values[s.name]
		if !ok {
			if s.treatment == implemented && !s.isAction && !slices.Contains(testedElsewhere, s.name) {
				t.Errorf("this test has no value for --%s", s.name)
			}
			continue
		}

		flag := fmt.Sprintf(" -%s=%s", s.name, value)
		variable := fmt.Sprintf(" %s=%s", variableName(s.name), value)
		key := yamlFor(s.name, value) + "\n"
		flags.flags += flag
		variables.environment += variable
		flat.file += key
		if _, name, ok := strings.Cut(s.fileKey, "."); ok {
			nested.file += "  " + yamlFor(name, value) + "\n"
		} else {
			nested.flags += flag
		}
		*[]*string{&mixed.flags, &mixed.environment, &mixed.file}[i%3] += []string{flag, variable, key}[i%3]
	}

	nested.file = "client-transport-security:\n" + nested.file
	agreeing := input{flags.flags, variables.environment, flat.file + nested.file}
	for _, in := range []input{flags, variables, flat, nested, mixed, agreeing} {
		if got, warnings, err := in.resolve(t); err != nil || warnings != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v\ngives %+v\nwant  %+v\nwarnings: %q, error: %v", in, got, want, warnings, err)
		}
	}
}

// From each source, an ignored setting causes a warning, and a refused one an error unless its value is harmless.
func TestIgnoredAndRefusedSettings(t *testing.T) {
	for _, s := range newServeOptions().table() {
		if s.treatment == implemented || strings.HasPrefix(s.name, "test.") { // yamlFor would nest those
			continue
		}
		value := cmp.Or(map[string]string{"bool": "true", "duration": "1s"}[s.value.Type()], "7")
		for _, in := range inEachSource(s, value) {
			_, warnings, err := in.resolve(t)
			if (s.treatment == ignored && (err != nil || len(warnings) != 1)) ||
				(s.treatment == refused && (err == nil || !strings.Contains(err.Error(), s.description))) {
				t.Errorf("%+v is %s, but the warnings are %q and the error is %v", in, s.treatment, warnings, err)
			}
		}
		if s.treatment == refused {
			for _, in := range inEachSource(s, s.harmless) {
				if _, _, err := in.resolve(t); err != nil {
					t.Errorf("%+v: %v", in, err)
				}
			}
		}
	}
}

// No source overrides a security setting of another, whichever has the stricter value.
func TestSecuritySettingsConflict(t *testing.T) {
	for _, s := range newServeOptions().securitySettings() {
		if s.name == "config-file" {
			continue
		}
		a, b := inEachSource(s, "0"), inEachSource(s, "1")
		for _, in := range []input{
			{flags: a[0].flags, environment: b[1].environment},
			{flags: b[0].flags, file: a[2].file},
			{environment: b[1].environment, file: a[2].file},
		} {
			if _, _, err := in.resolve(t); err == nil || !strings.Contains(err.Error(), "can't be overridden") {
				t.Errorf("%+v: %v", in, err)
			}
		}
	}
}

// A list of blank items, as unset variables in a template leave it, does not turn a protection off.
func TestBlankSecurityLists(t *testing.T) {
	for _, s := range newServeOptions().securitySettings() {
		if s.value.Type() != "list" {
			continue
		}
		inputs := append(inEachSource(s, ","), inEachSource(s, " ")[2], input{file: s.name + ": ['']"},
			input{file: s.name + ": [' ', ~]"})
		for _, in := range inputs {
			if _, _, err := in.resolve(t); err == nil || !strings.Contains(err.Error(), "a list of blank items") {
				t.Errorf("%+v: %v", in, err)
			}
		}
	}
}

func TestRejectedInput(t *testing.T) {
	const https = "--listen-client-urls https://127.0.0.1:0 --auto-tls "
	for _, test := range []struct {
		input
		want string
	}{
		{input{flags: "--client-cert-ath"}, "not defined: -client-cert-ath"},
		{input{flags: "--enable-grpc-gateway false"}, `"false" is not a flag`},
		{input{flags: "--peer-crl-file --client-crl-file=crl"}, "the value is probably missing"},
		{input{flags: "--client-cert-auth="}, "expected true or false"},
		{input{flags: "--snapshot-count many"}, "--snapshot-count=many: expected an integer"},
		{input{flags: "--max-concurrent-streams -1"}, "expected an integer from 0"},
		{input{flags: "--election-timeout 0"}, "must be from 1 to 50000"},
		{input{flags: "--grpc-keepalive-timeout -1s"}, "must not be negative"},
		{input{flags: "--listen-client-urls="}, "is empty"},
		{input{flags: "--initial-cluster a=http://a:1,b=http://b:1"}, "several members"},
		{input{flags: "--feature-gates InitialCorruptCheck=true,LeaseCheckpoint=true"}, "LeaseCheckpoint=true is not"},
		{input{flags: "--feature-gates AllAlpha=true"}, "AllAlpha=true is not supported"},
		{input{flags: "--feature-gates Other=false"}, `"Other" is not one of etcd's feature gates`},
		{input{flags: "--feature-gates InitialCorruptCheck"}, "expected InitialCorruptCheck=true or"},
		{input{flags: https + "--cipher-suites ROT13"}, `unexpected TLS cipher suite "ROT13"`},
		{input{flags: https + "--tls-min-version TLS1.1"}, "--tls-min-version: unexpected"},
		{input{flags: https + "--tls-max-version 1.3"}, "--tls-max-version: unexpected"},
		{input{flags: https + "--client-cert-auth"}, "needs --trusted-ca-file"},

		{input{environment: "ETCD_CLIENT_CERT_AUHT=true"}, "did you mean ETCD_CLIENT_CERT_AUTH?"},
		{input{environment: "ETCD_host_whitelist=a"}, "did you mean ETCD_HOST_WHITELIST?"},
		{input{flags: "--client-crl-file=", environment: "ETCD_CLIENT_CRL_FILE=crl"}, "can't be overridden"},
		{input{environment: "ETCD_CONFIG_FILE=other", file: "name: a"}, "can't be overridden"},
		{input{environment: "ETCD_AUTH_TOKEN=jwt", file: "auth-token: simple"}, "ETCD_AUTH_TOKEN"},
		{input{flags: "--feature-gates LeaseCheckpoint=true", file: "feature-gates: AllBeta=true"}, "not supported"},

		{input{flags: "--config-file missing"}, "--config-file: missing: no such file"},
		{input{file: "name: a\ndata-dir: Jos\xe9"}, "etcd.yaml:2: not UTF-8"},
		{input{file: strings.Repeat("a: {", 9) + strings.Repeat("}", 9)}, "nested more than 8 levels"},
		{input{file: strings.Repeat("#", 1<<20+1)}, "limit of 1 MiB"},
		{input{file: "client-transport-security: {crl-file: x}"}, `no setting "client-transport-security.crl-file"`},
		{input{file: "client-transport-securty: {auto-tls: true}"}, `no setting "client-transport-securty"`},
		{input{file: "enable-grpc-gatway: false"}, `no setting "enable-grpc-gatway"`},
		{input{file: "experimental-enable-lease-checkpoint: true"}, "not supported"},
		{input{file: "experimental-memory-mlock: true"}, "not supported"},
		{input{file: "wal-dir: /fast/disk"}, "is not within --data-dir"},
		{input{file: "listen-client-http-urls: https://127.0.0.1:0"}, "needs a certificate"},
		{input{file: "client-transport-security: true"}, "expected a section"},
		{input{file: "client-transport-security: [cert-file]"}, "expected a section"},
		{input{file: "auto-tls: true\nclient-transport-security: {auto-tls: false}"}, "can't be overridden"},
		{input{file: "client-cert-auth: true\nclient-cert-auth: false"}, "already set"},
		{input{file: "client-transport-security: {auto-tls: true, auto-tls: false}"}, "already set"},
		{input{file: "name: a\n---\nclient-cert-auth: true"}, "expected one YAML document"},
		{input{file: "---\n---\n---\nclient-cert-auth: true"}, "expected one YAML document"},
		{input{file: "config-file: other"}, `no setting "config-file"`},
		{input{file: "trusted-ca-file: [a, b]"}, "expected a single value"},
		{input{file: "host-whitelist: {a: b}"}, "expected a single value"},
		{input{file: "host-whitelist: [[a]]"}, "cannot unmarshal"},
		{input{file: "max-txn-ops: 1.5"}, "max-txn-ops=1.5: expected an integer"},
		{input{file: "- name"}, "cannot unmarshal"},
	} {
		if _, _, err := test.resolve(t); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: the error is %v, want %q", test.input, err, test.want)
		}
	}
}

// Each input gives the same configuration as some plain flags.
func TestAcceptedInput(t *testing.T) {
	for _, test := range []struct {
		input
		sameAs, warning string
	}{
		{input{flags: "-name a -enable-v2"}, "--name=a --enable-v2=true", ""},
		{input{flags: "--data-dir= --wal-dir="}, "--data-dir default.castaway", ""},
		{input{flags: "--initial-cluster a=http://a:1,a=http://b:1"}, "", ""},
		{input{flags: "--feature-gates LeaseCheckpoint=false"}, "", "LeaseCheckpoint has no effect"},
		{input{flags: "--host-whitelist a --host-whitelist b"}, "--host-whitelist b", "given more than once"},
		{input{flags: "--experimental-watch-progress-notify-interval 1ns"}, "--watch-progress-notify-interval 100ms", ""},
		{input{flags: "--host-whitelist ,a,"}, "--host-whitelist a", ""},
		{input{flags: "--memory --data-dir a"}, "--memory", "--data-dir has no effect"},

		{input{environment: "ETCD_NAME= ETCDCTL_CERT=a ETCD_CLIENT_CERT_AUTH="}, "", ""},
		{input{environment: "ETCD_VERSION=3.7.1"}, "", "ETCD_VERSION has no effect"},
		{input{environment: "ETCD_PORT=tcp://10.0.0.1:2379"}, "", "ETCD_PORT has no effect"},
		{input{flags: "--name a", environment: "ETCD_NAME=b"}, "--name a", "--name overrides ETCD_NAME"},
		{input{flags: "--name a", file: "name: b"}, "--name b", "name overrides --name"},
		{input{environment: "ETCD_HOST_WHITELIST=a,b", file: "host-whitelist: [b, a]"}, "--host-whitelist b,a", ""},
		{input{environment: "ETCD_ENABLE_V2=1", file: "enable-v2: yes"}, "--enable-v2", ""},
		{input{flags: "--cors a --auto-tls", file: "cors:\nclient-transport-security:"}, "--cors a --auto-tls", ""},

		{input{file: "# nothing"}, "", ""},
		{input{file: "unknown: false\nempty:\nsection: {list: [], toggle: false}"}, "", "unknown has no effect"},
		{input{file: "debug: true\nlog-package-levels: a=INFO\nexperimental-corrupt-check-time: 1"}, "", "--debug has no"},
		{input{file: "peer-transport-security: {peer-client-cert-auth: true, ca-file: a}"}, "", "no peer port"},
		{input{file: "data-dir: a\nwal-dir: a/wal"}, "--data-dir a", "--wal-dir has no effect"},
		{input{file: "---\nname: a\n---\n"}, "--name a", ""},
		{input{file: "data-dir: ~\nname: ''\nmax-txn-ops:\nproxy: off"}, "", ""},
		{input{file: "name: no\ndata-dir: 010"}, "--name no --data-dir 010", ""},
		{input{file: "name: 'null'\ndata-dir: null"}, "--name null", ""},
		{input{file: "cors: []\nhost-whitelist: a, b"}, "--cors= --host-whitelist a,b", ""},
		{input{environment: "ETCD_CORS=*", file: "host-whitelist: '*'"}, "--cors * --host-whitelist *", ""},
		{input{environment: "ETCD_HOST_WHITELIST=*", file: "cors: '*'"}, "--cors * --host-whitelist *", ""},
		{input{file: "quota-backend-bytes: 8e+09"}, "--quota-backend-bytes 8000000000", ""},
		{input{file: "auto-compaction-retention: 2"}, "--auto-compaction-retention 2h", ""},
		{input{file: "grpc-keepalive-timeout: 3000000000"}, "--grpc-keepalive-timeout 3s", ""},
		{input{file: "grpc-keepalive-timeout: 3s"}, "--grpc-keepalive-timeout 3s", ""},
	} {
		want, _, err := input{flags: test.sameAs}.resolve(t)
		if err != nil {
			t.Fatal(err)
		}
		got, warnings, err := test.resolve(t)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v\ngives %+v\nwant  %+v\nerror: %v", test.input, got, want, err)
		}
		if all := strings.Join(warnings, "\n"); !strings.Contains(all, test.warning) || (test.warning == "" && all != "") {
			t.Errorf("%+v: the warnings are %q, want %q", test.input, warnings, test.warning)
		}
	}
}

// The server does not start empty where etcd would find its data.
func TestDataOfEtcd(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", fstest.MapFS{
		"default.etcd/member/snap/db": {}, "a.etcd/member/snap/db": {}, "a.castaway/lock": {}, "split/wal/0.wal": {},
		"moved.etcd/member/snap/db": {}, "moved.castaway/log/1/1": {}, "restored.etcd/log/1/1": {}, "a.etcd/log/etcd.log": {},
	}); err != nil {
		t.Fatal(err)
	}

	for in, isRefused := range map[input]bool{
		{}: true, {flags: "--name a"}: true, {environment: "ETCD_NAME=a"}: true, {file: "name: a\ndata-dir:"}: true,
		{flags: "--data-dir split --wal-dir split/wal"}: true,
		// With a file, etcd ignores flags and variables.
		{flags: "--name b", file: "max-wals: 1"}: true, {environment: "ETCD_DATA_DIR=b", file: "name: a"}: true,
		{flags: "--name b"}: false, {flags: "--data-dir b"}: false, {flags: "--name moved"}: false, {flags: "--memory"}: false,
	} {
		if _, _, err := in.resolve(t); (err != nil) != isRefused || (isRefused && !strings.Contains(err.Error(), "castaway restore")) {
			t.Errorf("%+v: the error is %v", in, err)
		}
	}

	// The data may also have been restored to the place that etcd uses.
	_, _, err := input{flags: "--name restored"}.resolve(t)
	if err == nil || !strings.Contains(err.Error(), "set --data-dir restored.etcd") {
		t.Errorf("beside a restored directory, the error is %v", err)
	}
	_, warnings, err := input{flags: "--data-dir ./restored.etcd", file: "name: restored"}.resolve(t)
	if err != nil || len(warnings) > 0 {
		t.Errorf("in a restored directory, got %v and the warnings %q", err, warnings)
	}
}

func TestTypographicValuesCauseAWarning(t *testing.T) {
	for in, want := range map[input]string{
		{file: "data-dir: “/var/lib/etcd”"}:                  "etcd.yaml: data-dir: the curly quote “ is part of the value",
		{file: "\ufeffname: a\u00a0\r\n"}:                    "etcd.yaml: name: a no-break space",
		{file: "host-whitelist: [localhost, ‘example.org’]"}: "the curly quote ‘",
		{flags: "--name „a“"}:                                "--name: the curly quote „",
		{environment: "ETCD_NAME=«a»"}:                       "ETCD_NAME: the curly quote «",
		{file: "name: ann’s-9–5"}:                            "",
	} {
		_, warnings, err := in.resolve(t)
		if got := strings.Join(warnings, "\n"); err != nil || !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%+v: got the warnings %q and the error %v, want %q", in, warnings, err, want)
		}
	}
}

func FuzzConfigFile(f *testing.F) {
	f.Add("name: a\nclient-transport-security: {cert-file: “c”}\ncors: [a, b]\n---\n")
	f.Add("\ufeffa: &a {b: ''}\r\nc: {<<: *a}\r\n")
	table := newServeOptions().table()
	f.Fuzz(func(t *testing.T, file string) {
		assignments, _, _ := parseFile(table, writeConfig(t, file))
		for _, a := range assignments {
			if a.setting == nil || a.setting.isAction {
				t.Errorf("%s assigns to no setting", a.origin)
			}
		}
	})
}
