using System.Linq;
using System.Text;

using Hexad.Core;

using Xunit;

namespace Hexad.Tools.Tests;

public sealed class RedeliveredListTests
{
    [Theory]
    [InlineData("queue:default", true)]
    [InlineData("rq:queue:high", true)]
    [InlineData("celery", true)]
    [InlineData("celery\u0006\u00169", true)]
    [InlineData("celery-lock", false)]
    [InlineData("lock-signal:queue:a", false)]
    public void The_patterns_of_create_match_job_queues_only(string key, bool matches) => Assert.Equal(matches,
        JobLists.Known.Split(',').Any(glob => Glob.Matches(Encoding.ASCII.GetBytes(glob), Encoding.ASCII.GetBytes(key))));
}
