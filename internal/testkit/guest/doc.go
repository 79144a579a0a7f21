// Package guest runs a test in a user-mode Linux guest, on real NFS and SMB mounts.
//
//	guest.RunEach(t, func(t *testing.T, s *guest.Share) {
//		partner := s.Client(t, "partner")
//		err := os.WriteFile(partner.Path("order.edi"), content, 0o644)
//		...
//	})
//
// The guest has the kernel's NFS server or Samba, and any number of clients. Each client has its own
// connection and caches. Servers and mounts have default options. Everything runs as root, which both
// servers map to the user nobody.
//
// The guest has one core and no network device. It sees the machine's files under a layer in memory,
// and can write only to its results folder. System calls are slow, so give nodes a long lease and
// few adapters.
//
// Tests skip unless they run as root, after `integration/servers/install guest`. They need no KVM.
package guest
