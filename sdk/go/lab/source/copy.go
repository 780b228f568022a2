//go:build go1.27

package source

import (
	"cmp"
	"fmt"
	"go/ast"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// Copy is a program with a solution. Its packages are in the module "solution", whatever layout they come from.
type Copy struct {
	// Files has the text of each file by its relative path.
	Files map[string]string
	// Origins has the folder of each copied package by its relative path.
	Origins map[string]string
	// What the course's tester in the solution's folder shows. Without one, it counts as old.
	IsOldTester, TesterLacksSnapshots, TesterLacksCondInstall, TesterAppliesAfterMake bool
	// IsLab2 is set if the tests call the Raft lab 2, as the course did until 2023.
	IsLab2 bool
	// Warnings name the changes of the student that the copy leaves out.
	Warnings []string

	raftFolder   string
	module       module
	usesLibrary  bool
	persister    string // The import path of its package.
	testerFolder string
	usedOfTester names
}

const testerPackage = "solution/tester"

// NewCopy reads the package in an absolute folder, and the packages around it that it imports.
func NewCopy(raftFolder, sdkFolder string) (*Copy, error) {
	m, err := readModule(raftFolder)
	if err != nil {
		return nil, err
	}
	c := &Copy{Files: map[string]string{}, Origins: map[string]string{}, raftFolder: raftFolder, module: m, usedOfTester: names{}}
	raft, err := c.addPackage(raftFolder)
	if err != nil {
		return nil, err
	}
	if len(c.usedOfTester) > 0 {
		if err := c.addTester(); err != nil {
			return nil, err
		}
	}
	c.Files["main.go"] = fmt.Sprintf(mainProgram, raft, cmp.Or(c.persister, testerPackage))
	m.addFiles(c.Files, sdkFolder, c.usesLibrary)
	return c, nil
}

// addPackage returns the new import path.
func (c *Copy) addPackage(folder string) (string, error) {
	for target, origin := range c.Origins {
		if origin == folder {
			return target, nil
		}
	}
	files, err := readPackage(folder)
	if err != nil {
		return "", err
	}
	name, used := files[0].Name.Name, names{"Make": true, "init": true}
	target := fmt.Sprintf("solution/%d/%s", len(c.Origins), name)
	c.Origins[target] = folder
	if folder == c.raftFolder {
		files = append(files, readTests(folder, name)...)
		c.examineTester(files)
	}
	keptMethods := c.keptMethods(files)
	removeUnused(files, used, keptMethods, func(f *file) bool { return folder == c.raftFolder && f.isOfCourse() })
	declaresPersister := declarationOf("Persister", files) != nil
	if used["Persister"] || declaresPersister && folder != c.raftFolder {
		c.Files[target+"/seaworthy_persister.go"], c.persister = persisterFor(name, files, keptMethods), target
	}
	return target, c.addFiles(target, folder, files)
}

func (c *Copy) examineTester(files []*file) {
	var tester string
	for _, f := range files {
		if f.isOfCourse() {
			tester += f.text
		}
	}
	c.IsOldTester = !strings.Contains(tester, "ingestSnap")
	c.TesterLacksCondInstall = !c.IsOldTester && !strings.Contains(tester, ".CondInstallSnapshot(")
	c.TesterLacksSnapshots = strings.Contains(tester, "CommandValid") && !strings.Contains(tester, "SnapshotValid")
	c.TesterAppliesAfterMake = applierAfterMake.MatchString(tester)
	c.IsLab2 = strings.Contains(tester, "func TestInitialElection2A(")
}

var applierAfterMake = regexp.MustCompile(`(?s)= Make\(.{0,500}\bgo applier\(`)

// addTester stands in for the package tester1 of the labs since 2025.
func (c *Copy) addTester() (err error) {
	var files []*file
	if c.testerFolder != "" {
		if files, err = readPackage(c.testerFolder); err != nil {
			return err
		}
		c.Origins[testerPackage] = c.testerFolder
	}
	c.IsOldTester, c.TesterLacksCondInstall, c.TesterAppliesAfterMake = false, true, true
	if c.usedOfTester["Persister"] {
		c.persister = testerPackage
	}
	keptMethods := c.keptMethods(files)
	c.Files[testerPackage+"/seaworthy_persister.go"] = persisterFor("tester", files, keptMethods) + annotationStandIns(c.usedOfTester)
	removeUnused(files, c.usedOfTester, keptMethods, func(*file) bool { return true })
	return c.addFiles(testerPackage, c.testerFolder, files)
}

func (c *Copy) addFiles(target, folder string, files []*file) error {
	for _, f := range files {
		for _, spec := range f.Imports {
			imported, err := c.resolve(importedPath(spec), folder)
			if err != nil {
				return err
			}
			if f.replace(spec.Path, `"`+imported+`"`); imported == testerPackage {
				c.addUsesOfTester(f, importedName(spec))
			}
		}
		c.Files[target+"/"+f.name] = f.edited()
	}
	return nil
}

func (c *Copy) addUsesOfTester(f *file, name string) {
	for _, use := range regexp.MustCompile(`(?m)//.*$|\b`+regexp.QuoteMeta(name)+`\.(\w+)`).FindAllStringSubmatch(f.edited(), -1) {
		if use[1] != "" {
			c.usedOfTester[use[1]] = true
		}
	}
}

// resolve returns the new path of an import, and adds its package.
func (c *Copy) resolve(imported, folder string) (string, error) {
	switch name := path.Base(imported); {
	case name == "labrpc":
		c.Files["solution/labrpc/labrpc.go"] = labrpcStandIn
		return "solution/labrpc", nil
	case name == "labgob" || imported == "encoding/gob":
		c.Files["solution/"+name+"/gob.go"] = fmt.Sprintf(gobStandIn, name)
		return "solution/" + name, nil
	case name == "go-deadlock":
		c.Files["solution/deadlock/deadlock.go"] = deadlockStandIn
		return "solution/deadlock", nil
	case name == "tester1" || name == "tester":
		c.testerFolder = c.localFolder(imported, folder)
		return testerPackage, nil
	case !strings.HasPrefix(imported, ".") && hasSource(filepath.Join(c.module.standardFolder, imported)):
		return imported, nil
	}
	if local := c.localFolder(imported, folder); local != "" && !c.module.isLibrary(imported) {
		return c.addPackage(local)
	}
	if !c.module.isLibrary(imported) {
		return "", fmt.Errorf("%s imports %q, which is neither near that folder nor required in a go.mod", folder, imported)
	}
	c.usesLibrary = true
	return imported, nil
}

// localFolder finds a relative import, one of a GOPATH, or one of a module of any name: the longest end of the path that
// is a package beside the solution or above it.
func (c *Copy) localFolder(imported, folder string) string {
	if candidate := filepath.Join(folder, imported); strings.HasPrefix(imported, ".") && hasSource(candidate) {
		return candidate
	}
	for end := imported; end != ""; _, end, _ = strings.Cut(end, "/") {
		for _, up := range []string{"..", "../..", "../../..", "."} {
			if candidate := filepath.Join(c.raftFolder, up, end); hasSource(candidate) {
				return candidate
			}
		}
	}
	return ""
}

func importedPath(spec *ast.ImportSpec) string { return strings.Trim(spec.Path.Value, "\"`") }

func importedName(spec *ast.ImportSpec) string {
	if spec.Name != nil {
		return spec.Name.Name
	}
	return strings.NewReplacer("tester1", "tester", "go-", "").Replace(path.Base(strings.TrimSuffix(importedPath(spec), "/v2")))
}

// Write replaces the content of a folder by the copy.
func (c *Copy) Write(folder string) error {
	if err := os.RemoveAll(folder); err != nil {
		return err
	}
	for name, text := range c.Files {
		target := filepath.Join(folder, name)
		if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(target, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}
