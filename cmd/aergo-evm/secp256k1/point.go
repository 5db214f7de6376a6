package secp256k1

// point is a point of the curve y² = x³ + 7 in Jacobian coordinates, representing (x/z², y/z³). If z is zero
// it is the point at infinity, so the zero value is the neutral element.
type point struct{ x, y, z element }

// double doubles the point. No point of the curve has y = 0, and infinity stays infinity.
func (p *point) double() {
	var slope, yy, s, t element
	t.square(&p.x)
	slope.add(&t, &t)
	slope.add(&slope, &t) // 3x²

	t.add(&p.y, &p.y)
	p.z.mul(&p.z, &t) // 2yz
	yy.mul(&p.y, &t)  // 2y²
	t.add(&yy, &yy)
	s.mul(&p.x, &t) // 4xy²
	yy.mul(&yy, &t) // 8y⁴

	p.x.square(&slope)
	p.x.sub(&p.x, &s)
	p.x.sub(&p.x, &s)
	t.sub(&s, &p.x)
	p.y.mul(&slope, &t)
	p.y.sub(&p.y, &yy)
}

// scaledBy returns x·z² and y·z³, which bring two points to a common denominator.
func (p *point) scaledBy(z *element) (x, y element) {
	if *z == (element{1}) {
		return p.x, p.y
	}

	var power element
	power.square(z)
	x.mul(&p.x, &power)
	power.mul(&power, z)
	y.mul(&p.y, &power)
	return x, y
}

// add adds q, which must not be infinity. It is faster if q is normalized.
func (p *point) add(q *point) {
	if p.z.isZero() {
		*p = *q
		return
	}

	x1, y1 := p.scaledBy(&q.z)
	x2, y2 := q.scaledBy(&p.z)
	var dx, dy, dx2, dx3 element
	dx.sub(&x2, &x1)
	dy.sub(&y2, &y1)
	if dx.isZero() && dy.isZero() {
		p.double()
		return
	}

	// If only dx is zero, the points are opposite, and z becomes zero as it should.
	p.z.mul(&p.z, &q.z)
	p.z.mul(&p.z, &dx)

	dx2.square(&dx)
	dx3.mul(&dx2, &dx)
	x1.mul(&x1, &dx2)
	p.x.square(&dy)
	p.x.sub(&p.x, &dx3)
	p.x.sub(&p.x, &x1)
	p.x.sub(&p.x, &x1)

	x1.sub(&x1, &p.x)
	y1.mul(&y1, &dx3)
	p.y.mul(&dy, &x1)
	p.y.sub(&p.y, &y1)
}

func (p *point) negate() { p.y.sub(&element{}, &p.y) }

// normalize makes z one. The point must not be infinity.
func (p *point) normalize() {
	var inverse element
	inverse.invert(&p.z)
	p.x, p.y = p.scaledBy(&inverse)
	p.z = element{1}
}

// fillOddMultiples sets a table to p, 3p, 5p and so on.
func (p point) fillOddMultiples(table []point) {
	twice := p
	twice.double()
	table[0] = p
	for i := 1; i < len(table); i++ {
		p.add(&twice)
		table[i] = p
	}
}
