#include "profile/delaunay.hpp"

#include <cstdio>
#include <cstdlib>

#include <algorithm>
#include <memory>
#include <string>

#include <libqhull_r/qhull_ra.h>

namespace dynaplan::profile {

namespace {

// Qhull wants a file for its messages; this one is memory, and is thrown away: they are pages of advice.
class Messages {
public:
    Messages() : file_{open_memstream(&text_, &size_)} {}
    Messages(const Messages&) = delete;
    Messages& operator=(const Messages&) = delete;
    ~Messages() {
        if (file_ != nullptr) std::fclose(file_);
        std::free(text_);
    }
    [[nodiscard]] std::FILE* file() const { return file_; }

private:
    char* text_ = nullptr;
    std::size_t size_ = 0;
    std::FILE* file_;
};

class Hull {
public:
    Hull() { qh_zero(&state_, messages_.file()); }
    Hull(const Hull&) = delete;
    Hull& operator=(const Hull&) = delete;
    ~Hull() {
        qh_freeqhull(&state_, !qh_ALL);
        int kept = 0;
        int total = 0;
        qh_memfreeshort(&state_, &kept, &total);
    }

    bool build(std::vector<double>& coordinates) {
        std::string options = "qhull d Qbb Qc Qz Q12 Qt";
        constexpr int dimensions = 2;
        return qh_new_qhull(&state_, dimensions, static_cast<int>(coordinates.size()) / dimensions,
                            coordinates.data(), False, options.data(), nullptr, messages_.file()) == 0;
    }
    // The lower side of the lifted points is the triangulation; Qz's point at infinity belongs to the other.
    std::vector<Triangle> triangles() {
        std::vector<Triangle> found;
        qhT* const qh = &state_;
        const facetT* facet = nullptr;
        FORALLfacets {
            if (facet->upperdelaunay) continue;
            Triangle triangle{};
            std::size_t corners = 0;
            const vertexT* vertex = nullptr;
            const vertexT* const* vertexp = nullptr;
            FOREACHvertex_(facet->vertices) {
                if (corners < triangle.size())
                    triangle[corners] = static_cast<std::uint32_t>(qh_pointid(qh, vertex->point));
                ++corners;
            }
            if (corners == triangle.size()) found.push_back(triangle);
        }
        return found;
    }

private:
    Messages messages_;
    qhT state_{};
};

}  // namespace

Result<std::vector<Triangle>> delaunay(std::span<const PlanePoint> points) {
    constexpr std::size_t corners = 3;
    if (points.size() < corners) return failure("at least 3 points are required for interpolation");
    std::vector<double> coordinates;
    coordinates.reserve(2 * points.size());
    for (const PlanePoint& p : points) {
        coordinates.push_back(p.x);
        coordinates.push_back(p.y);
    }
    const auto hull = std::make_unique<Hull>();  // Qhull's state has some kilobytes
    if (!hull->build(coordinates)) return failure("failed to triangulate the points");
    std::vector<Triangle> triangles = hull->triangles();
    if (triangles.empty()) return failure("failed to triangulate the points");
    for (Triangle& triangle : triangles) std::sort(triangle.begin(), triangle.end());
    std::sort(triangles.begin(), triangles.end());
    return triangles;
}

}  // namespace dynaplan::profile
