using System;
using System.Linq;
using System.Text.RegularExpressions;
using Xunit;

namespace Hexad.Architecture.Tests;

/// <summary>
/// A release runs beside the previous one and no other, so only the readers of stored data know earlier ones. At each release, the pattern
/// takes one more version. Then delete what has served that one as a peer, and list only what opens its files.
/// </summary>
public sealed partial class EarlierReleaseTests
{
    // Its number is the version of lua-cmsgpack.
    private const string Unrelated = "src/base/Lua/Libraries/MessagePackLibrary.cs";

    private static readonly string[] Readers =
    [
        // Append-only files and dumps.
        "src/base/Core/TransactionRecordKind.cs",
        "src/base/Options/NodeOptions.Persistence.cs",
        "src/data/Commands/Json/Paths/PathBudget.cs",
        "src/data/Commands/Streams/StreamIdempotence.cs",
        "src/node/ChangeLog/Files/LogFile.cs",
        "src/node/Serving/Dispatch/CommandNames.cs",
        "src/node/Storage/AppendOnly/LogAuthors.cs",
        "src/protocols/Persistence/Checksums/SumCheck.cs",

        // Records in a cluster.
        "src/protocols/Control/Managing/Roster.cs",
        "src/tools/Machines/Records/Backups/BackupAssignment.cs",
        "src/tools/Transfer/Follow/ShardCopy.cs",
        "src/tools/Transfer/Follow/SourceCopy.cs",

        // Backups and buckets.
        "src/tools/Backup/Dumps/BackupCheck.cs",
        "src/tools/Backup/History/SpanEnding.cs",
        "src/tools/Backup/Uploads/BucketFiles.cs",
        "src/tools/Machines/Records/Backups/SpoolFolder.cs",

        // The directories of machines.
        "src/tools/Client/Certificates/OwnCertificate.cs",
        "src/tools/Client/MachineSettings.cs",
        "src/tools/Machines/Records/Configuration/ConfigMigration.cs",
        "src/tools/Machines/Records/Configuration/MachineMigration.cs",
        "src/tools/Machines/Records/Identity/MachineIdentity.cs",
    ];

    [Fact]
    public void Only_readers_of_stored_data_name_a_release_before_the_previous_one()
    {
        string[] naming = [.. Repository.Files("*", "src", "packaging")
            .Where(static file => file != Unrelated && !file.EndsWith(".json", StringComparison.Ordinal))
            .Where(static file => EarlierRelease().IsMatch(Repository.Read(file)))];
        Assert.Empty(naming.Except(Readers));
        Assert.Empty(Readers.Except(naming));
    }

    [GeneratedRegex(@"(?<![\d.])0\.[1-7]\.0(?!\.?\d)")]
    private static partial Regex EarlierRelease();
}
