using System.Collections.Generic;
using System.Linq;

using Hexad.Backup;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Reports a bucket that refuses deletions. That is only a note, since a login may lack the right on purpose.</summary>
internal static class PruningFindings
{
    public static IEnumerable<Finding> Of(MachineDirectory machine) =>
        Files.ListVisible(SpoolFolder.ParentOf(machine)).Select(static spool => new PruningNote(spool).Read()).OfType<string>().Distinct()
            .Select(failure => Finding.Note(FindingCode.BackupNotPruned, machine.Settings.Address,
                "Old history stays in the bucket, which grows without limit.", failure,
                "Give the login of the bucket the right s3:DeleteObject. The backup keeps trying."));
}
