using System.Collections.Generic;

using Hexad.Client;
using Hexad.Machines;

using Xunit;

namespace Hexad.Tools.Tests;

public sealed class RegionsTests
{
    [Fact]
    public void Forgetting_the_other_regions_removes_the_registered_standbys_and_no_backup()
    {
        List<string> removed = [];
        Regions.Forget(command =>
        {
            if (command is ["CLUSTER", "READERS", "REMOVE", var id]) removed.Add(id);
            return command is ["INFO", "facts"]
                ? Reply.Scalar(ReplyKind.Bulk, "facts_reader0:kind=backup,id=nightly\r\nfacts_reader1:kind=standby,id=west\r\n")
                : Reply.Aggregate(ReplyKind.Array, []);
        });
        Assert.Equal(["west"], removed);
    }
}
