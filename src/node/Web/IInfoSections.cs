using System.Collections.Generic;
using Hexad.Searching;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>The sections of INFO, from which metrics and the dashboard take their figures.</summary>
public interface IInfoSections
{
    /// <summary>The indexes of search that are shown one by one.</summary>
    IEnumerable<IndexReport> Indexes { get; }

    /// <summary>Writes one section.</summary>
    void Write(InfoText text, string section);
}
