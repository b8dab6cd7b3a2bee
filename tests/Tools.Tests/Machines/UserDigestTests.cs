using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class UserDigestTests
{
    [Fact]
    public void Changes_of_other_users_do_not_keep_a_revoked_one()
    {
        string earlier = UserDigest.Of(UserBaseline.ByName(["user revoked on", "user changed on", "user deleted on"]));
        string later = UserDigest.Of(UserBaseline.ByName(["user added on", "user changed off", "user revoked on"]));
        Assert.Equal(["changed", "deleted", "added"], UserDigest.ChangedAmong(["revoked", "changed", "deleted", "added"], earlier, later));
    }
}
