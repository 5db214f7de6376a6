package directory

import (
	"fmt"
	"slices"

	"aergo/internal/hint"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

const (
	tableVolumes = "volumes"
	fieldListed  = "listed"
	maxVolumes   = 64
)

// VolumeListing adds a volume, a storage location for the contents of files, to the Directory's list, or
// removes it. The list only tells readers where to look; no block depends on it.
type VolumeListing struct {
	Place  string // an absolute path, or the address of an object store
	Remove bool
}

// Volumes returns the sorted locations of the volumes, which store the contents of files.
func (v *View) Volumes() []string { return slices.Clone(v.volumes) }

// VolumeLister returns the Directory whose list of volumes applies to this repository. That is d, except that
// a clone without volumes of its own uses the list of the repository from which it was cloned.
func (d *Directory) VolumeLister() *Directory {
	if len(d.volumes) == 0 && d.Upstream != nil {
		return d.Source().VolumeLister()
	}
	return d
}

func (v *View) readVolumeRow(comps []rowkey.Component, r row) error {
	place, err := textKey(comps, 1)
	if err != nil {
		return err
	}
	fields := r.fields()
	switch {
	case !isAddress(place[0]) || !fields.flag(fieldListed):
		return fmt.Errorf("%q is not a valid volume", place[0])
	case len(v.volumes) == maxVolumes:
		return fmt.Errorf("more than %d volumes", maxVolumes)
	}
	v.volumes = append(v.volumes, place[0]) // rows are read in the order of their keys
	return fields.end()
}

func (a *specBuilder) listVolume(l VolumeListing) ([]table.Spec, error) {
	switch {
	case !isAddress(l.Place):
		return nil, hint.With(
			fmt.Errorf("volume %.300q: %w: a place has 1 to %d bytes, and no control characters", l.Place, ErrBadChange, maxAddressBytes),
			"choose a shorter path or address")
	case !l.Remove:
		return []table.Spec{rowSpec(tableVolumes, l.Place, value.Field{Name: fieldListed, Enc: value.AppendBool(nil, true)})}, nil
	case !slices.Contains(a.volumes, l.Place):
		return nil, hint.With(fmt.Errorf("volume %s: %w: it is not listed", l.Place, ErrBadChange), "aergo directory show lists the volumes")
	}
	return []table.Spec{{Code: table.Del, Table: tableVolumes, Key: []rowkey.Component{rowkey.Text(l.Place)}}}, nil
}
