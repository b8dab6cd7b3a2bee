using System;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The findings of <c>doctor</c> about the users of a standby, which it knows only as a reader.</summary>
internal static class StandbyUserFindings
{
    /// <summary>Names the region, and leaves out advice that it has followed. Other findings stay as they are.</summary>
    public static Finding InTermsOfRegions(Finding found, NodeSession node)
    {
        if (found.Code is not (FindingCode.RevocationPending or FindingCode.StandbyOwnUsers) || found.Subject.Length == 0) return found;
        if (KnownRegion.AllIn(node.Facts).Find(known => known.Reader == found.Subject) is not { } region) return found;
        Finding named = found with { Problem = found.Problem.Replace(found.Subject, region.Name, StringComparison.Ordinal) };
        var profile = RegionProfile.Parse(node.Known(RegionProfile.CopyPrefix + region.Id), region.Id);
        return found.Code != FindingCode.RevocationPending || !profile.UsersFollow ? named : named with
        {
            Remedy = $"The change arrives within seconds, once {region.Name} runs and reaches this region. Otherwise, repeat it there.",
        };
    }
}
