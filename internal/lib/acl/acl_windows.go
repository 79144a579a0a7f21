package acl

import (
	"fmt"
	"runtime"
	"slices"
	"unsafe"

	"golang.org/x/sys/windows"
)

// fullControl is FILE_ALL_ACCESS.
const fullControl = windows.STANDARD_RIGHTS_REQUIRED | windows.SYNCHRONIZE | 0x1ff

// publicGroups are the groups that contain ordinary users of a machine or domain.
var publicGroups = []windows.WELL_KNOWN_SID_TYPE{
	windows.WinWorldSid, windows.WinAuthenticatedUserSid, windows.WinBuiltinUsersSid, windows.WinBuiltinGuestsSid,
	windows.WinInteractiveSid, windows.WinNetworkSid, windows.WinAnonymousSid, windows.WinLocalSid, windows.WinServiceSid,
	windows.WinAccountDomainUsersSid,
}

// Restrict removes the access of groups such as Users and Everyone from a file or directory, and
// from everything that inherits from it. SYSTEM, Administrators and the current user get full
// control. Other entries are kept, such as one for a service account. If no such group has access,
// Restrict changes nothing.
func Restrict(path string) error {
	if err := restrict(path); err != nil {
		return fmt.Errorf("restrict access to %s: %w; use an NTFS volume, and give the account that runs the node full control", path, err)
	}
	return nil
}

func restrict(path string) error {
	sd, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		return err
	}
	defer runtime.KeepAlive(sd) // the entries point into it
	entries, public, err := privateEntries(sd)
	if err != nil || !public {
		return err
	}
	trusted, err := trustedAccounts()
	if err != nil {
		return err
	}
	for _, sid := range trusted {
		entries = append(entries, entry(sid, windows.GRANT_ACCESS, fullControl, windows.SUB_CONTAINERS_AND_OBJECTS_INHERIT))
	}
	dacl, err := windows.ACLFromEntries(entries, nil)
	runtime.KeepAlive(trusted)
	if err != nil {
		return err
	}
	return windows.SetNamedSecurityInfo(path, windows.SE_FILE_OBJECT,
		windows.DACL_SECURITY_INFORMATION|windows.PROTECTED_DACL_SECURITY_INFORMATION, nil, nil, dacl, nil)
}

// privateEntries returns the entries of sd except those that give a public group access, and
// whether any such group has access.
func privateEntries(sd *windows.SECURITY_DESCRIPTOR) (entries []windows.EXPLICIT_ACCESS, public bool, err error) {
	dacl, _, _ := sd.DACL()
	if dacl == nil { // no list means that everyone has access
		return nil, true, nil
	}
	for i := range uint32(dacl.AceCount) {
		var ace *windows.ACCESS_ALLOWED_ACE
		if err := windows.GetAce(dacl, i, &ace); err != nil {
			return nil, false, err
		}
		sid := (*windows.SID)(unsafe.Pointer(&ace.SidStart))
		inheritance := uint32(ace.Header.AceFlags) & windows.VALID_INHERIT_FLAGS &^ windows.INHERITED_ACE
		switch {
		case ace.Header.AceType == windows.ACCESS_DENIED_ACE_TYPE:
			entries = append(entries, entry(sid, windows.DENY_ACCESS, ace.Mask, inheritance))
		case ace.Header.AceType != windows.ACCESS_ALLOWED_ACE_TYPE: // other types have another layout
		case slices.ContainsFunc(publicGroups, sid.IsWellKnown):
			public = true
		default:
			entries = append(entries, entry(sid, windows.GRANT_ACCESS, ace.Mask, inheritance))
		}
	}
	return entries, public, nil
}

func entry(sid *windows.SID, mode windows.ACCESS_MODE, mask windows.ACCESS_MASK, inheritance uint32) windows.EXPLICIT_ACCESS {
	return windows.EXPLICIT_ACCESS{
		AccessPermissions: mask, AccessMode: mode, Inheritance: inheritance,
		Trustee: windows.TRUSTEE{TrusteeForm: windows.TRUSTEE_IS_SID, TrusteeValue: windows.TrusteeValueFromSID(sid)},
	}
}

// trustedAccounts returns the current user, SYSTEM and Administrators.
func trustedAccounts() ([]*windows.SID, error) {
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return nil, err
	}
	sids := []*windows.SID{user.User.Sid}
	for _, known := range []windows.WELL_KNOWN_SID_TYPE{windows.WinLocalSystemSid, windows.WinBuiltinAdministratorsSid} {
		sid, err := windows.CreateWellKnownSid(known)
		if err != nil {
			return nil, err
		}
		sids = append(sids, sid)
	}
	return sids, nil
}

// CheckOwner returns an error unless SYSTEM, Administrators or the current user owns path. Any user
// can create a directory in C:\ProgramData, and its owner can always change its permissions.
func CheckOwner(path string) error {
	sd, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	var owner *windows.SID
	if err == nil {
		owner, _, err = sd.Owner()
	}
	if err != nil {
		return fmt.Errorf("read the owner of %s: %w", path, err)
	}
	trusted, err := trustedAccounts()
	if err != nil {
		return fmt.Errorf("identify the current user: %w", err)
	}
	if owner == nil || slices.ContainsFunc(trusted, owner.Equals) {
		return nil
	}
	return fmt.Errorf(`%[1]s belongs to another account (%[2]s), which could read the node's keys; check its contents and permissions, then run: icacls "%[1]s" /setowner *S-1-5-32-544 /T`, path, owner)
}
