using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Backup;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Reports a bucket that refuses deletions, or has lost objects. These are only notes, since the backup goes on.</summary>
internal static class BucketFindings
{
    public static IEnumerable<Finding> Of(MachineDirectory machine)
    {
        foreach (string failure in Read(machine, UploadNote.OfPruning))
        {
            yield return Finding.Note(FindingCode.BackupNotPruned, machine.Settings.Address,
                "Old history stays in the bucket, which grows without limit.", failure,
                "Give the credentials for the bucket the right s3:DeleteObject. The backup keeps trying.");
        }

        foreach (string loss in Read(machine, UploadNote.OfLoss))
        {
            yield return Finding.Note(FindingCode.BackupLacksObjects, machine.Settings.Address,
                "The bucket has lost history that is not past its age.", loss,
                "Remove any lifecycle rule that expires current objects. 'hexad backup --list' shows the times that are left.");
        }
    }

    private static IEnumerable<string> Read(MachineDirectory machine, Func<string, UploadNote> noteIn) =>
        Files.ListVisible(SpoolFolder.ParentOf(machine)).Select(spool => noteIn(spool).Read()).OfType<string>().Distinct();
}
