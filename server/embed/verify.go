package embed

import (
	"bytes"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"
)

// clientVerifier decides which clients may connect, given one state of the files. Package tls verifies a client's
// chain against pool, and verify adds the checks of host names and revocation.
type clientVerifier struct {
	authorities []*x509.Certificate
	pool        *x509.CertPool
	hostnames   []string

	// revoked holds the entries of the certificate revocation lists (RFC 5280, section 5).
	revoked map[certificateID]bool
	// nextUpdate is the earliest time by which one of the lists was to be replaced, or zero if none says.
	nextUpdate   time.Time
	warnOutdated sync.Once
}

// newClientVerifier parses the contents of t.CAFile and, if there is one, t.CRLFile.
func (t *TLS) newClientVerifier(contents [][]byte) (v *clientVerifier, err error) {
	v = &clientVerifier{pool: x509.NewCertPool(), hostnames: t.AllowedHostnames, revoked: map[certificateID]bool{}}
	if v.authorities, err = parseAuthorities(contents[0]); err != nil {
		return nil, fmt.Errorf("--trusted-ca-file %s: %w", t.CAFile, err)
	}
	for _, authority := range v.authorities {
		v.pool.AddCert(authority)
	}

	if t.CRLFile != "" {
		if err := v.addRevocations(contents[1]); err != nil {
			return nil, fmt.Errorf("--client-crl-file %s: %w", t.CRLFile, err)
		}
	}
	return v, nil
}

// verify returns an error if a client must be rejected, given the chains that package tls has verified for it.
func (v *clientVerifier) verify(chains [][]*x509.Certificate) error {
	// The chains of an open connection or a resumed session might lead to an authority that has since been removed.
	certificates := slices.Concat(chains...)
	if !slices.ContainsFunc(certificates, v.isAuthority) {
		return errors.New("the client has no certificate from an authority in --trusted-ca-file")
	}

	// Every chain begins with the client's own certificate.
	leaf := chains[0][0]
	isValidFor := func(name string) bool { return leaf.VerifyHostname(name) == nil }
	if len(v.hostnames) > 0 && !slices.ContainsFunc(v.hostnames, isValidFor) {
		return fmt.Errorf("the certificate of %q matches no name in --client-cert-allowed-hostname", leaf.Subject)
	}

	for _, c := range certificates {
		if v.revoked[certificateID{string(c.RawIssuer), c.SerialNumber.String()}] {
			return fmt.Errorf("the certificate of %q (serial number %x) is revoked", c.Subject, c.SerialNumber)
		}
	}
	return nil
}

// checkExpiry returns an error once each of a client's chains contains an expired certificate. The authority at the end
// of a chain doesn't count, because the CA file may have a renewed certificate for it by now.
func checkExpiry(chains [][]*x509.Certificate) error {
	isExpired := func(c *x509.Certificate) bool { return time.Now().After(c.NotAfter) }
	for _, chain := range chains {
		if !slices.ContainsFunc(chain[:max(1, len(chain)-1)], isExpired) {
			return nil
		}
	}
	return fmt.Errorf("the certificate of %q or of its issuer has expired", chains[0][0].Subject)
}

// isAuthority reports whether c belongs to a trusted authority. It compares only the name and the key, so renewing an
// authority's certificate doesn't disconnect its clients.
func (v *clientVerifier) isAuthority(c *x509.Certificate) bool {
	return slices.ContainsFunc(v.authorities, func(authority *x509.Certificate) bool {
		return bytes.Equal(authority.RawSubject, c.RawSubject) &&
			bytes.Equal(authority.RawSubjectPublicKeyInfo, c.RawSubjectPublicKeyInfo)
	})
}

// warnIfOutdated logs once that a revocation list is past its next update. As in etcd, it still applies, because
// rejecting every client would turn a late update into an outage.
func (v *clientVerifier) warnIfOutdated(log *slog.Logger) {
	if !v.nextUpdate.IsZero() && time.Now().After(v.nextUpdate) {
		v.warnOutdated.Do(func() {
			log.Warn("--client-crl-file is out of date: it still applies, but may lack recent revocations",
				"next-update", v.nextUpdate)
		})
	}
}

// certificateID identifies a certificate. A serial number is unique only among those of one issuer.
type certificateID struct{ rawIssuer, serial string }

// addRevocations adds one revocation list in DER format, or several in PEM format. Each must be signed by one of the
// authorities.
func (v *clientVerifier) addRevocations(data []byte) error {
	lists, err := decodePEM(data, "X509 CRL")
	if err != nil {
		return err
	}
	if len(lists) == 0 {
		// Without PEM blocks, the whole file is one list in DER format.
		return v.addList(data)
	}

	for _, der := range lists {
		if err := v.addList(der); err != nil {
			return err
		}
	}
	return nil
}

// addList adds the entries of one revocation list in DER format.
//
//nolint:staticcheck // the newer x509.ParseRevocationList rejects version 1, which openssl ca writes by default
func (v *clientVerifier) addList(der []byte) error {
	list, err := x509.ParseDERCRL(der)
	if err != nil {
		return errors.New("it is not a certificate revocation list in DER or PEM format")
	}
	contents := &list.TBSCertList
	if err := rejectCriticalExtensions(contents.Extensions, contents.RevokedCertificates); err != nil {
		return err
	}

	isSigned := false
	for _, authority := range v.authorities {
		if authority.CheckCRLSignature(list) != nil {
			continue
		}
		isSigned = true
		// The list may encode the authority's name differently. Certificates in a verified chain never do.
		issuer := string(authority.RawSubject)
		for _, entry := range contents.RevokedCertificates {
			v.revoked[certificateID{issuer, entry.SerialNumber.String()}] = true
		}
	}
	if !isSigned {
		return fmt.Errorf("the list issued by %q is not signed by an authority in --trusted-ca-file", contents.Issuer)
	}

	if next := contents.NextUpdate; !next.IsZero() && (v.nextUpdate.IsZero() || next.Before(v.nextUpdate)) {
		v.nextUpdate = next
	}
	return nil
}

// rejectCriticalExtensions returns an error if an extension changes the meaning of a revocation list, as those of
// delta and indirect lists do. Reading such a list as a complete one would admit revoked certificates.
func rejectCriticalExtensions(ofList []pkix.Extension, entries []pkix.RevokedCertificate) error {
	issuingDistributionPoint := asn1.ObjectIdentifier{2, 5, 29, 28} // only says where the list is published
	extensions := slices.Clone(ofList)
	for _, entry := range entries {
		extensions = append(extensions, entry.Extensions...)
	}

	for _, e := range extensions {
		if e.Critical && !e.Id.Equal(issuingDistributionPoint) {
			return fmt.Errorf("the critical extension %v is not supported: use a complete list of one authority", e.Id)
		}
	}
	return nil
}

// parseAuthorities returns the certificates in a PEM file. There is at least one.
func parseAuthorities(data []byte) ([]*x509.Certificate, error) {
	blocks, err := decodePEM(data, "CERTIFICATE")
	if err != nil {
		return nil, err
	}
	if len(blocks) == 0 {
		return nil, errors.New("it contains no certificate in PEM format")
	}
	return x509.ParseCertificates(slices.Concat(blocks...))
}

// decodePEM returns the contents of the PEM blocks in data, which must all have the given type. pem.Decode skips a
// damaged block, which for a half-written file of revocation lists would drop revocations, so that is an error here.
func decodePEM(data []byte, blockType string) (blocks [][]byte, err error) {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != blockType {
			return nil, fmt.Errorf("expected PEM blocks of type %s, found %s", blockType, block.Type)
		}
		blocks = append(blocks, block.Bytes)
	}

	if len(blocks) != max(bytes.Count(data, []byte("-----BEGIN")), bytes.Count(data, []byte("-----END"))) {
		return nil, errors.New("a PEM block is damaged or incomplete")
	}
	return blocks, nil
}
