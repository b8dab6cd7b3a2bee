using Hexad.Serving;

namespace Hexad.Web;

/// <summary>The sections of INFO, from which metrics and the dashboard take their figures.</summary>
public interface IInfoSections
{
    /// <summary>Writes one section.</summary>
    void Write(InfoText text, string section);
}
